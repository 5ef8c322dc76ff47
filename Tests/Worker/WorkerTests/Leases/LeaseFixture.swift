import ClusterModel
import HostNetwork
import Logging
import NIOConcurrencyHelpers
import Orchestration
import TestKit
import VolumeStorage

@testable import Worker

/// A group's primary node, n1, with a fake leader that always gives `answer`, and a fake kernel that follows
/// `FenceRules`.
struct LeaseFixture: Sendable {
  private struct Kernel {
    var timers: [UInt32: Duration] = [:]
    var rules = FenceRules.remove
  }

  static let volume = ClusterVolume(id: "v", name: "rows")

  let node: AgentFixture
  /// The leader's answer to lease requests; nil while the leader is unreachable.
  let answer = NIOLockedValueBox<LeaseAnswer?>(.granted)
  /// When each container is killed, on the node's clock.
  let killTimers = NIOLockedValueBox<[String: Duration]>([:])
  let refusesKillTimers = NIOLockedValueBox(false)
  private let kernels = NIOLockedValueBox<[String: Kernel]>([:])

  static func plan(
    _ failover: StandbyPolicy.Failover, _ change: (inout StandbyGroup) -> Void = { _ in }
  ) -> StandbyPlan {
    var group = StandbyGroup(id: "g", primary: "n1")
    group.standbyNode = "n2"
    group.policy.failover = failover
    group.members = [volume.id: volume.dataID]
    change(&group)
    return StandbyPlan(group: group, volumes: [volume], key: [1])
  }

  var task: ClusterTask {
    var task = node.task { $0.restart.condition = .none }
    task.volumes = [VolumeBinding(Self.volume, at: "/data", pins: true)]
    return task
  }

  func life(_ body: (LeaseReconciler) async throws -> Void) async throws {
    let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    let fences = FenceKeeper(directory: "\(node.directory)/fences", logger: logger) { write($0, in: $1) }
    var worker = node
    let warnings = TaskWarnings()
    worker.warnings = warnings
    let leases = LeaseReconciler(
      node: "n1", startedAt: .epoch, path: "\(node.directory)/leases.json",
      journal: try Journal(path: node.journalPath), fences: fences,
      setKillTimer: { try setKillTimer(of: $0, to: $1) }, warnings: warnings, clock: node.clock, logger: logger,
      askLeader: { requests in requests.compactMap { _ in answer.withLockedValue { $0 } } }, askPeer: { _, _, _ in [] })
    worker.reconcilers = [leases]
    try await worker.life { _ in try await body(leases) }
  }

  private func setKillTimer(of container: String, to uptime: Duration?) throws {
    if refusesKillTimers.withLockedValue({ $0 }) { throw WarrenError(.unavailable, "no timer") }
    killTimers.withLockedValue { $0[container] = uptime.map { node.clock.now.offset + $0 - NodeTime.now.uptime } }
  }

  private func write(_ rules: FenceRules, in namespace: String) {
    kernels.withLockedValue {
      guard case .startTimer(let timer, let length) = rules else {
        return $0[namespace, default: Kernel()].rules = rules
      }
      $0[namespace, default: Kernel()].timers[timer] = node.clock.now.offset + length
    }
  }

  /// Returns how long the container's fence stays open; nil without a fence.
  func timeLeft(of container: String) -> Duration? {
    guard let kernel = kernels.withLockedValue({ $0[container] }), kernel.rules != .remove else { return nil }
    guard case .open(let timer) = kernel.rules else { return .zero }
    return max(kernel.timers[timer, default: .zero] - node.clock.now.offset, .zero)
  }

  /// Waits for a status. The clock advances only while a task waits for its lease, so that a slow test machine does not
  /// make a lease expire.
  func untilStatus(_ holds: (TaskStatus) -> Bool) async throws {
    try await eventually("the task has that status") {
      if let status = await node.manager.status("t"), holds(status) { return true }
      if node.clock.sleepers(for: .milliseconds(50)) > 0 { node.clock.advance(by: .milliseconds(50)) }
      return false
    }
  }

  func start(_ failover: StandbyPolicy.Failover) async throws {
    await node.manager.plan([Self.plan(failover)])
    await node.manager.assign(task)
    try await untilStatus { $0.state == .running }
  }
}
