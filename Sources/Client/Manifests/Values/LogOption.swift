package import ClusterModel

/// Docker's options of log drivers, as a Compose file and `docker run` give them.
package enum LogOption {
  package static let noEffect = "has no effect: only max-size, max-file, tag, and gelf's gelf-address and labels have"

  /// Applies an option of the driver that `options` already has.
  /// - Returns: false if the option has no effect.
  package static func apply(_ key: String, _ value: String, to options: inout ContainerOptions) throws -> Bool {
    switch (key, options.logDriver) {
    case ("max-size", _): options.logMaxBytes = value == "-1" ? 0 : try ByteSize.parse(value)
    case ("max-file", _):
      guard let count = Int(value), (1...1000).contains(count) else {
        throw ValueError("'\(value)' is not a number of files; use 1 to 1000")
      }
      options.logMaxFiles = count
    case ("tag", .journald), ("tag", .gelf): options.logTag = value
    case ("gelf-address", .gelf): options.logAddress = value
    case ("labels", .gelf): options.logLabels = value.split(separator: ",").map(String.init)
    default: return false
    }
    return true
  }
}
