import ClusterModel

/// Parses `--device /dev/HOST[:/dev/CONTAINER[:rwm]]`, or a CDI name.
enum DeviceText {
  static func parse(_ text: String) throws -> String {
    if CDIName.isValid(text) { return text }
    let usage = "use /dev/HOST[:/dev/CONTAINER[:rwm]], or a CDI name such as nvidia.com/gpu=0"
    let parts = text.fields(separator: ":")
    // Docker also accepts `/dev/HOST:rwm`, which omits the path in the container.
    if parts.count == 2, text.hasPrefix("/"), !parts[1].isEmpty, parts[1].allSatisfy("rwm".contains) {
      return try parse("\(parts[0]):\(text)")
    }
    guard (1...3).contains(parts.count), parts.prefix(2).allSatisfy({ $0.hasPrefix("/") }) else {
      throw ValueError("'\(text)' is not a device; \(usage)")
    }
    if parts.count == 3 {
      guard !parts[2].isEmpty, Set(parts[2]).isSubset(of: Set("rwm")), Set(parts[2]).count == parts[2].count else {
        throw ValueError("'\(parts[2])' in device '\(text)' is not an access of r, w and m; \(usage)")
      }
    }
    return text
  }

  /// Returns the device's path in the container, or a CDI name unchanged.
  static func containerPath(_ text: String) -> String {
    CDIName.isValid(text) ? text : text.split(separator: ":").prefix(2).last.map(String.init) ?? text
  }
}
