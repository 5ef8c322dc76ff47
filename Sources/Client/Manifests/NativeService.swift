import ClusterModel

/// Reads a native document, which describes one service. Its keys are the fields of `ServiceField.all`.
enum NativeService {
  /// Every valid key, as a dotted path such as `image` or `update.parallelism`.
  static let allKeys = Set(ServiceField.all.map(\.key) + ["name", "labels"])

  /// - Parameter document: must be a mapping.
  static func read(_ document: DocumentValue) throws -> DeclaredService {
    // Report unknown keys first, since a missing key may only be misspelt.
    var entries = try entries(of: document, below: "")
    guard let name = try entries["name"]?.value.text() else {
      throw document.error("the service has no name; begin the document with name: NAME")
    }
    if entries["image"] == nil { throw document.error("service \(name) has no image; give one with image: NAME[:TAG]") }
    if let labels = entries["labels"], let label = entries.updateValue(labels, forKey: "label") {
      throw DocumentError(label.keyPlace, "label and labels are the same; leave one of the two out")
    }
    var spec = ServiceSpec(name: name, task: TaskSpec(container: ContainerSpec(image: "")))
    for field in ServiceField.all {
      guard let entry = entries[field.key] else { continue }
      do {
        for change in try changes(of: field, in: entry.value) { try change(&spec) }
      } catch let error as FieldError {
        throw DocumentError(entry.keyPlace, error.message(lastKey))
      }
    }
    spec.expandLabelTemplates()
    return DeclaredService(spec: spec, place: document.place)
  }

  /// The entries by their full key, with nested mappings such as `update` flattened.
  private static func entries(of mapping: DocumentValue, below prefix: String) throws -> [String: DocumentValue.Entry] {
    let known = Set(
      allKeys.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count).prefix { $0 != "." }) })
    var found: [String: DocumentValue.Entry] = [:]
    for entry in try mapping.entries() {
      guard known.contains(entry.key) else { throw DocumentError.unknown(entry, known) }
      let key = prefix + entry.key
      let check = "\(key).check"
      if allKeys.contains(key) {
        found[key] = entry
      } else if allKeys.contains(check), !entry.value.isMapping {
        // `readiness: http://:80/` is short for `readiness: {check: http://:80/}`.
        found[check] = entry
      } else {
        found.merge(try entries(of: entry.value, below: "\(key).")) { $1 }
        if allKeys.contains(check), found[check] == nil {
          throw entry.value.error("'\(key)' has no check; give one, for example check: http://:80/ready")
        }
      }
    }
    return found
  }

  private static func changes(of field: ServiceField, in value: DocumentValue) throws -> [ServiceField.Change] {
    switch field.shape {
    case .value(let parse):
      guard value.isList, let parseList = field.parseList else { return [try value.text(parse)] }
      do { return [try parseList(try value.texts())] } catch let error as ValueError {
        throw value.error("'\(value.name)' is not valid; \(error)")
      }
    case .flag(let change): return [change(try value.flag())]
    case .arguments(let change): return [change(try value.texts())]
    case .list(let list):
      guard let pairName = field.pairName else { return try value.texts(list.append) }
      var keys: Set<String> = []
      return try value.pairs().map { key, text, place in
        guard let text else {
          throw DocumentError(place, "\(pairName) '\(key)' has no value; write \(key)=VALUE, or '' for an empty one")
        }
        // A repeated environment variable is allowed, and the later one wins.
        if !keys.insert(key).inserted, field.name == "label" {
          throw DocumentError(place, "\(pairName) '\(key)' is given twice; leave one out")
        }
        do { return try list.append("\(key)=\(text)") } catch { throw DocumentError(place, "\(error)") }
      }
    }
  }

  /// Returns the last part of a field's key: `interval` for the field `readiness-interval`.
  private static func lastKey(of name: String) -> String {
    ServiceField.all.first { $0.name == name }?.key.split(separator: ".").last.map(String.init) ?? name
  }
}
