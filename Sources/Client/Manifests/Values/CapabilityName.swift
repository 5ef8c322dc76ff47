import ClusterModel

/// Parses capability names such as `NET_ADMIN`, `cap_net_admin` and `ALL`.
enum CapabilityName {
  /// Returns the name in upper case, without `CAP_`.
  static func parse(_ text: String) throws -> String {
    guard LinuxNames.isCapability(text) else {
      throw ValueError("unknown capability '\(text)'; see capabilities(7), for example NET_ADMIN")
    }
    let upper = text.uppercased()
    return upper.hasPrefix("CAP_") ? String(upper.dropFirst(4)) : upper
  }
}
