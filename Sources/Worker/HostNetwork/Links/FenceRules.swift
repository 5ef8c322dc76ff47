import Glibc

/// A change to a network namespace's fence. The fence drops all traffic except loopback unless a kernel timer is
/// running.
///
/// The rules are inside the namespace, so they cover all of its traffic and survive a firewall reload on the host. A
/// timer starts before the lease is requested, and the fence switches to that timer once the lease is granted. However
/// long the daemon or `nft` is held up at any point, the fence closes no later than the lease ends.
package enum FenceRules: Hashable, Sendable {
  /// Starts a numbered kernel timer, which does not affect traffic until `open` names it.
  case startTimer(UInt32, Duration)
  /// Lets traffic pass while the timer with this number is running.
  case open(timer: UInt32)
  case close
  case remove

  private static let table = "inet warren_fence"

  /// One nftables transaction.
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

  /// Filters in prerouting and postrouting, because these hooks also see what a VPN container forwards.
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
