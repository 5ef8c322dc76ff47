package enum LabelRules {
  package static let mostLabels = 256
  package static let longestKey = 128
  /// The size limit of a key and its value together. containerd refuses longer labels.
  package static let longestPair = 4096
  /// The prefix of the labels that Warren itself sets on containers.
  package static let reservedPrefix = "warren."

  /// - Parameter owner: the kind of labelled object, for the message: `service`, `container`, `node`.
  package static func validate(_ labels: [String: String], of owner: String) throws(WarrenError) {
    if labels.count > mostLabels {
      throw .invalid("\(owner) has too many labels: \(labels.count)", "at most \(mostLabels) are allowed", "use fewer")
    }
    for (key, value) in labels.sorted(on: \.key) {
      let what = "label \(key.quoted) of the \(owner) is not valid"
      if owner != "node", owner != "container" {
        try validateFreeText(key, value, what)
        continue
      }
      let remedy =
        "use 1 to \(longestKey) letters, digits, dots, hyphens, underscores and slashes, beginning and ending with a letter or digit"
      if key.isEmpty { throw .invalid(what, "its key is empty", remedy) }
      if key.utf8.count > longestKey { throw .invalid(what, "its key has \(key.utf8.count) characters", remedy) }
      if let bad = key.firstForbidden(allowing: "._-/") {
        throw .invalid(what, "its key contains \(bad.quoted)", remedy)
      }
      if !(key.unicodeScalars.first?.isASCIIAlphanumeric ?? false)
        || !(key.unicodeScalars.last?.isASCIIAlphanumeric ?? false)
      {
        throw .invalid(what, "its key does not begin and end with a letter or digit", remedy)
      }
      if key.hasPrefix(reservedPrefix) {
        throw .invalid(what, "names beginning with \(reservedPrefix) are Warren's own", "choose another name")
      }
      if key.utf8.count + value.utf8.count > longestPair {
        throw .invalid(
          what, "key and value have \(key.utf8.count + value.utf8.count) bytes",
          "keep them within \(longestPair) bytes together")
      }
      if value.hasNUL { throw .invalid(what, "its value contains a NUL byte", "remove it") }
    }
  }

  /// Validates a label of an object other than a node or a container. The rules are looser, because Warren only stores
  /// and displays these labels, and Compose files use keys such as `tls.domains[0].main`.
  private static func validateFreeText(_ key: String, _ value: String, _ what: String) throws(WarrenError) {
    guard (1...512).contains(key.utf8.count),
      key.utf8.allSatisfy({ $0 > 0x20 && $0 != 0x7f && $0 != UInt8(ascii: "=") })
    else {
      throw .invalid(
        what, "its key is empty, too long, or contains a blank, = or a control character",
        "use 1 to 512 other characters")
    }
    if key.hasPrefix(reservedPrefix) {
      throw .invalid(what, "names beginning with \(reservedPrefix) are Warren's own", "choose another name")
    }
    if value.utf8.count > 64 << 10 {
      throw .invalid(what, "its value has \(value.utf8.count) bytes", "keep it within 64 KiB")
    }
    if value.hasNUL { throw .invalid(what, "its value contains a NUL byte", "remove it") }
  }
}
