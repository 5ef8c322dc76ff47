package import ClusterModel

extension HostPort {
  /// Parses `HOST:PORT`. An empty host means every address of this machine.
  /// - Throws: `invalidArgument`, with a message that names `option`.
  package init(parsing text: String, option: String) throws(WarrenError) {
    guard let address = HostPort(text, allowsNoHost: true) else {
      throw WarrenError(
        .invalidArgument, "\(option) \(text) is not HOST:PORT; use for example 10.0.0.1:8080 or [fd00::1]:8080")
    }
    self = address
  }
}
