import Glibc

/// A change to a network namespace's fence: nftables rules that drop all traffic except loopback once a timer expires.
///
/// The rules are inside the namespace, so they cover all of its traffic and survive a firewall reload on the host.
/// The daemon starts a kernel timer before it requests a lease, and ties the fence to that timer once the lease is
/// granted. So the fence blocks traffic by the end of the lease, even if the daemon or `nft` stalls.
package enum FenceRules: Hashable, Sendable {
  /// Starts a numbered kernel timer, which does not affect traffic until `open` names it.
  case startTimer(UInt32, Duration)
  /// Lets traffic pass while the timer with this number is running.
  case open(timer: UInt32)
  case close
  case remove

  private static let table = "inet warren_fence"

  /// The nft script that makes this change in one transaction.
  package var script: String {
    let base = "table \(Self.table) { set timers { type mark; flags timeout; }; }\n"
    switch self {
    case .startTimer(let timer, let length):
      return base + "add element \(Self.table) timers { \(timer) timeout \(Int(length / .milliseconds(1)))ms }\n"
    // nft cannot look up a constant in a set, so `mark & 0 | timer` turns the constant into an expression.
    case .open(let timer): return base + Self.chains(accepting: ["meta mark & 0 | \(timer) @timers"])
    case .close: return base + Self.chains(accepting: [])
    case .remove: return base + "delete table \(Self.table)\n"
    }
  }

  /// Filters in prerouting and postrouting, because these hooks also see the packets that a VPN container forwards.
  private static func chains(accepting matches: [String]) -> String {
    let lines = [("prerouting", "iif lo"), ("postrouting", "oif lo")].flatMap { hook, loopback in
      [
        "add chain \(table) \(hook) { type filter hook \(hook) priority -500; policy drop; }\n",
        "flush chain \(table) \(hook)\n",
      ] + ([loopback] + matches).map { "add rule \(table) \(hook) \($0) accept\n" }
    }
    return lines.joined()
  }

  package func write(in namespace: String) async throws {
    if self == .remove, access(namespace, F_OK) != 0 { return }
    try await Ruleset.load(script, in: namespace)
  }
}
