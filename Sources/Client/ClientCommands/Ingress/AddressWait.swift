import ClientKit
import ClusterModel
import WarrenAPI
import WarrenProto

/// Waits until exactly one node holds the floating address.
struct AddressWait {
  private static let mostPolls = 30
  /// How many consecutive polls, one second apart, must report the same owners of the address. If a firewall drops VRRP
  /// packets, a second node claims the address within this time.
  private static let steadyPolls = 5

  let client: WarrenClient
  let options: ClientSettings

  /// Returns the name of the node that holds `ip`.
  func run(for ip: String) async throws -> String {
    var holders: [String] = []
    var steady = 0
    for _ in 0..<Self.mostPolls {
      let current = try await client.ingress(options.callOptions).addressHolders
      steady = current == holders ? steady + 1 : 0
      holders = current
      if steady >= Self.steadyPolls, !holders.isEmpty { break }
      try await Task.sleep(for: .seconds(1))
    }
    if holders.count == 1 { return holders[0] }
    if holders.isEmpty {
      throw WarrenError(
        .deadlineExceeded, "the floating address \(ip) is set, but no node holds it; see: warren status")
    }
    throw WarrenError(
      .failedPrecondition,
      "the floating address \(ip) is set, but several nodes hold it: \(holders.joined(separator: ", ")); "
        + "allow VRRP (IP protocol 112) between them; 'warren doctor' on each names a firewall that drops it")
  }
}
