/// Merges Compose files: https://github.com/compose-spec/compose-spec/blob/main/13-merge.md
///
/// Lists are only concatenated here. Items with the same target are deduplicated later, when the service is read.
enum ComposeMerge {
  private static let replaced: Set = ["command", "entrypoint", "healthcheck.test"]
  private static let pairs: Set = [
    "environment", "labels", "annotations", "sysctls", "deploy.labels", "build.args", "build.labels", "driver_opts",
  ]
  private static let listsOrOne: Set = ["env_file", "label_file", "dns", "dns_search", "dns_opt", "tmpfs"]

  /// Merges all values in one pass. Merging them pairwise would copy the growing result at every step.
  /// - Parameters:
  ///   - overrides: later values take precedence over earlier values.
  ///   - path: the keys that lead to the values.
  static func merge(
    _ base: DocumentValue, _ overrides: some Sequence<DocumentValue>, at path: [String] = []
  ) throws -> DocumentValue {
    // The key path within a service, a network or a volume.
    let key = path.dropFirst(2).joined(separator: ".")
    // The earlier values to merge with `top`. These values and `top` are either all lists or all mappings.
    var lower: [DocumentValue] = []
    var top = base
    for over in overrides {
      let isTaggedToReplace = ["!reset", "!override"].contains(over.tag)
      var hasNoBase: Bool { top.tag == "!reset" || top.isNull }
      var unsetsPair: Bool { over.isNull && pairs.contains(path.dropFirst(2).dropLast().joined(separator: ".")) }
      let replaces = isTaggedToReplace || hasNoBase || replaced.contains(key) || unsetsPair
      if try replaces || key == "logging" && changesDriver(over, from: lower + [top]) {
        lower = []
        top = over
      } else if !over.isNull {
        let under = try longForm(of: top, key)
        top = try longForm(of: over, key)
        let haveSameShape = under.isList && top.isList || under.isMapping && top.isMapping
        if haveSameShape { lower.append(under) } else { lower = [] }
      }
    }
    if lower.isEmpty { return top }
    let layers = lower + [top]
    if top.isList { return top.replaced(by: .items(try layers.flatMap { try $0.list() })) }
    let entries = try layers.flatMap { try $0.entries(keepingResets: true) }
    let byKey = Dictionary(grouping: entries, by: \.key)
    let merged = try entries.keepingLast(by: \.key).map { entry in
      let values = byKey[entry.key, default: []].map(\.value)
      return values.count == 1 ? entry : entry.with(try merge(values[0], values.dropFirst(), at: path + [entry.key]))
    }
    return top.replaced(by: .entries(merged))
  }

  /// Whether `logging` changes the log driver. If so, the merge drops the options of the previous driver.
  private static func changesDriver(_ logging: DocumentValue, from layers: [DocumentValue]) throws -> Bool {
    guard let new = try logging.field("driver"), let old = try layers.compactMap({ try $0.field("driver") }).last
    else { return false }
    return try new.text() != old.text()
  }

  /// Converts the value of a key that has several syntaxes to its canonical form.
  static func longForm(of value: DocumentValue, _ key: String) throws -> DocumentValue {
    func entry(_ key: String, _ text: String?, _ place: Place) -> DocumentValue.Entry {
      DocumentValue.Entry(key: key, keyPlace: place, value: value.replaced(by: .text(text)))
    }
    if listsOrOne.contains(key) { return value.replaced(by: .items(try value.listOrOne())) }
    if key == "extra_hosts", value.isMapping {
      let hosts = try value.fields().flatMap { host in
        try host.value.listOrOne().map { $0.replaced(by: .text("\(host.key)=\(try $0.text())")) }
      }
      return value.replaced(by: .items(hosts))
    }
    if key == "build", !value.isMapping {
      return value.replaced(by: .entries([entry("context", try value.text(), value.place)]))
    }
    if key == "depends_on", value.isList {
      let defaults = [entry("condition", "service_started", value.place), entry("required", "true", value.place)]
      let entries = try value.pairs().map(entry).map { $0.with(value.replaced(by: .entries(defaults))) }
      return value.replaced(by: .entries(entries.keepingLast { $0.key }))
    }
    guard value.isList, pairs.contains(key) || key == "networks" else { return value }
    return value.replaced(by: .entries(try value.pairs().map(entry).keepingLast { $0.key }))
  }
}

extension Array {
  /// Deduplicates by key. Each key keeps the position of its first element and the value of its last.
  func keepingLast<Key: Hashable>(by key: (Element) -> Key) -> [Element] {
    var positions: [Key: Int] = [:]
    var result: [Element] = []
    for element in self {
      let index = positions[key(element), default: result.count]
      positions[key(element)] = index
      if index == result.count { result.append(element) } else { result[index] = element }
    }
    return result
  }
}
