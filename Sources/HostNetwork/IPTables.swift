import ChildProcess

enum IPTables {
  /// Empty where iptables is missing or does not work, since it cannot have set a policy. A timeout is an error.
  static func rules(of chain: String) async throws -> String {
    guard SearchPath().find("iptables") != nil else { return "" }
    let listing = try await Tool.run("iptables", ["-w", "-S", chain], outputLimit: 1 << 26)
    return listing.succeeded ? listing.output : ""
  }
}
