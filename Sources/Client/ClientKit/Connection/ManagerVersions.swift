package import ClusterModel
import GRPCCore
import ProgramSupport
import Synchronization
import WarrenAPI
import WarrenProto

/// Keeps the client from managers older than the previous release. Those ignore the fields that they do not know, and
/// would, for example, carry out a dry run.
package enum ManagerVersions {
  private static let hasPassed = Atomic(false)

  /// Asks the manager for its version, once in a process. The reads are stale, so they need no quorum and no leader.
  static func check(_ client: WarrenClient, timeout: Duration?) async throws {
    if hasPassed.load(ordering: .relaxed) { return }
    let options = CallOptions.limited(to: timeout ?? .seconds(60))
    try await StaleReads.allowed {
      let info = try await client.call { try await $0.getClusterInfo(.init(), options: options) }
      try await check(info) { try await client.clusterNodes(options) }
    }
    hasPassed.store(true, ordering: .relaxed)
  }

  /// - Parameter info: the answer of the manager that the client is connected to.
  static func check(_ info: Warren_V1_GetClusterInfoResponse, nodes: () async throws -> [ClusterNode]) async throws {
    // A manager of this release refuses writes itself while another is outdated. Its stored nodes must not count here,
    // because after a stopped upgrade each keeps its old level until it announces itself.
    if WarrenVersion.isOlder(WarrenVersion.previous, than: info.version) { return }
    let isOutdated = WarrenVersion.isOlder(info.version, than: WarrenVersion.previous)
    if !isOutdated, info.servers.count == 1 { return }
    // A manager of the previous release forwards calls to the leader, which may be older.
    let managers = try await nodes().filter(\.holdsLog)
    let outdated = managers.filter(\.isOutdated)
    guard isOutdated || !outdated.isEmpty else { return }
    throw refusal(of: outdated, managerCount: managers.count, upgradingTo: WarrenVersion.current)
  }

  /// The error that names the outdated managers, and the ways to `version`.
  package static func refusal(of outdated: [ClusterNode], managerCount: Int, upgradingTo version: String) -> WarrenError
  {
    let previous = WarrenVersion.previous
    let names = outdated.map { "\($0.id) (\($0.description.warrenVersion))" }.sorted().joined(separator: ", ")
    let subject =
      outdated.isEmpty ? "the manager runs" : outdated.count == 1 ? "manager \(names) runs" : "managers \(names) run"
    let install = "apt install ./warren_\(version)_ARCH.deb"
    let remedy =
      managerCount > 1
      ? "a running cluster goes through \(previous), so upgrade to \(previous) first, with the client of \(previous); "
        + "or stop all managers, and upgrade each by hand: \(install)"
      : "a single manager upgrades in one step, so run there: \(install)"
    return WarrenError(
      .failedPrecondition, "\(subject) a release older than \(previous); nothing was changed; \(remedy)",
      reason: .managersTooOld)
  }
}
