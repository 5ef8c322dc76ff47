import ClusterModel
import Foundation
package import HostNetwork
package import Logging
import Orchestration

/// Maintains the fences of network namespaces: nftables rules that drop traffic once a kernel timer expires. A
/// namespace is named by the id of the container that owns it.
///
/// Calls of `startTimers` and `follow` must not overlap.
package actor FenceKeeper {
  package typealias Write = @Sendable (FenceRules, _ namespace: String) async throws -> Void

  /// One namespace's fence. It is a class, so a write that finishes after the namespace was recreated updates the old
  /// object, and not the fence of the new namespace.
  private final class Fence {
    /// The ids of the kernel timers, keyed by the time just before each timer was started.
    var timers: [Duration: UInt32] = [:]
    var written: FenceRules?
    var failures = 0
    var lastError = ""
  }

  /// A marker on disk for each namespace that may have a fence, so that a restarted daemon can find and remove fences.
  private let markers: DirectoryEntries
  private let write: Write
  private let logger: Logger
  private var fences: [String: Fence] = [:]

  package init(directory: String, logger: Logger, write: @escaping Write) {
    markers = DirectoryEntries(root: directory)
    self.write = write
    self.logger = logger
    for name in markers.names { fences[name] = Fence() }
  }

  /// Whether the namespace may still have rules.
  func exists(_ namespace: String) -> Bool { fences[namespace] != nil }
  func isArmed(_ namespace: String) -> Bool { fences[namespace]?.written != nil }
  func isOpen(_ namespace: String) -> Bool { isArmed(namespace) && fences[namespace]?.written != .close }

  /// Returns the last error from writing the namespace's rules, or nil until three writes have failed. A single failure
  /// is normal while a container is being removed.
  func failure(of namespace: String) -> String? { fences[namespace].flatMap { $0.failures > 2 ? $0.lastError : nil } }

  /// Forgets the fence's state after the namespace was recreated without rules.
  func reset(_ namespace: String) { fences[namespace]? = Fence() }

  /// Starts a new kernel timer in each namespace. Call this before requesting the leases: a timer that starts before
  /// the request cannot expire later than the lease.
  func startTimers(in namespaces: [String], now: Duration) async {
    await withDiscardingTaskGroup { group in
      for namespace in namespaces { group.addTask { await self.startTimer(in: namespace, now: now) } }
    }
  }

  /// Brings each fence to its goal.
  /// - Parameter others: the goal of the fences that are not in `goals`.
  func follow(_ goals: [String: FenceGoal], others: FenceGoal) async {
    await withDiscardingTaskGroup { group in
      for namespace in Set(goals.keys).union(fences.keys) {
        group.addTask { await self.follow(goals[namespace] ?? others, in: namespace) }
      }
    }
  }

  private func startTimer(in namespace: String, now: Duration) async {
    let fence = fence(of: namespace)
    // Use a random id. Reusing an id could restart a timer that the previous daemon's rules still depend on.
    let timer = UInt32.random(in: 1..<UInt32.max)
    fence.timers = fence.timers.filter { $0.key + LeaseTerms.duration > now }
    if await apply(.startTimer(timer, LeaseTerms.duration), to: fence, in: namespace) { fence.timers[now] = timer }
  }

  private func follow(_ goal: FenceGoal, in namespace: String) async {
    let fence = fence(of: namespace)
    let rules: FenceRules? =
      switch goal {
      case .closed: .close
      case .unchanged: nil
      case .open(let start): fence.timers[start].map { .open(timer: $0) }
      case .absent: .remove
      }
    guard let rules, rules != fence.written else { return }
    if rules == .remove { fence.written = nil }
    guard await apply(rules, to: fence, in: namespace) else { return }
    fence.written = rules
    fence.failures = 0
    guard rules == .remove else { return }
    fences[namespace] = nil
    try? markers.remove(namespace)
  }

  private func fence(of namespace: String) -> Fence {
    let fence = fences[namespace] ?? Fence()
    fences[namespace] = fence
    return fence
  }

  private func apply(_ rules: FenceRules, to fence: Fence, in namespace: String) async -> Bool {
    do {
      try FileManager.default.createDirectory(atPath: markers.path(namespace), withIntermediateDirectories: true)
      try await write(rules, namespace)
      return true
    } catch {
      fence.failures += 1
      fence.lastError = WarrenError.message(of: error)
      if fence.failures == 3 {
        logger.error("fence.not-written", metadata: ["container": "\(namespace)", "error": "\(error)"])
      }
      return false
    }
  }
}
