import ClusterModel
import ClusterStore
package import Consensus
import Logging
package import ManagerCore
package import Raft

/// A loop on the leader that makes the Raft membership match the managers in the store. It also records which managers
/// are down.
package struct MemberLoop {
  let loops: LoopContext
  let log: RaftMember
  let downAfter: Duration

  package init(loops: LoopContext, log: RaftMember, downAfter: Duration) {
    self.loops = loops
    self.log = log
    self.downAfter = downAfter
  }

  private var store: ClusterStore { loops.store }

  /// The polling interval. A member's liveness and lag change without any change in the store.
  private static let interval = Duration.milliseconds(500)

  /// Runs until cancelled.
  package func run() async {
    var trial = LearnerTrial(interval: Self.interval)
    var leading = Duration.zero
    await LeaderLoop("change-managers", in: loops, retryDelay: Self.interval).run {
      defer { leading += Self.interval }
      try await endOverdueReboots(leading: leading)
      try await look(&trial, leading: leading)
      return .tick(every: Self.interval)
    }
  }

  private func endOverdueReboots(leading: Duration) async throws {
    guard store.view.isMigrated, store.view.nodes.contains(where: \.isRebooting) else { return }
    try await store.update(in: loops.term) { transaction in
      for stored in transaction.view.nodes {
        let node = NodeRegistration.awaitingReboot(stored, now: store.now(), leading: leading)
        if node != stored { try transaction.put(node) }
      }
    }
  }

  private func look(_ trial: inout LearnerTrial, leading: Duration) async throws {
    let members = store.view.nodes.filter { $0.memberID != 0 }
    let managers = members.filter(\.isLastingManager)
    let overview = members.count > managers.count ? await log.rollCall() : log.overview
    let plan = MemberPlan(
      wanted: MemberSet(managers.map(\.member)),
      forced: MemberSet(members.filter(\.forced).map(\.member)), proven: trial.look(overview), overview: overview,
      leading: leading)
    switch plan.next {
    case .change(let change):
      loops.logger.notice("managers.changing", metadata: ["change": "\(change.steps)"])
      _ = try await log.change(members: change)
    case .handOver(let heir):
      loops.logger.notice("managers.handing-over", metadata: ["to": "\(heir)"])
      log.handLeadershipOver(to: heir)
    case nil: break
    }
    try await conclude(members.filter { !$0.isLastingManager && !overview.hasMember($0.member) })
    for manager in managers where !manager.isWorker && store.view.isMigrated {
      try await note(manager, overview, leading: leading)
    }
  }

  /// Finishes the demotion or removal of nodes that are no longer Raft members.
  private func conclude(_ former: [ClusterNode]) async throws {
    for node in former {
      try await store.updateBeforeMigration(in: loops.term) { transaction in
        guard var stored = transaction.view.node(node.id), stored.memberID == node.memberID, !stored.isLastingManager
        else { return }
        if stored.leaving { return try NodeRemoval.removeNode(stored, in: &transaction) }
        (stored.memberID, stored.forced, stored.apiAddress, stored.raftAddress) = (0, false, "", "")
        try transaction.put(stored)
      }
      loops.logger.notice(node.leaving ? "node.removed" : "node.demoted", metadata: ["node": "\(node.id)"])
    }
  }

  /// Marks a manager as up or down based on its Raft traffic. Used for managers that have no worker, and so no session.
  private func note(_ manager: ClusterNode, _ overview: RaftOverview, leading: Duration) async throws {
    let isRestarting = manager.restartTimeLeft(at: store.now()) > .zero
    let grace = isRestarting ? OrderedRestart.limit + downAfter : downAfter
    let isAway = overview.absence(of: manager.member, leading: leading) >= grace
    guard isAway ? manager.state == .ready : manager.state == .down && overview.isActive(manager.member) else { return }
    try await store.update(in: loops.term) { transaction in
      guard var stored = transaction.view.node(manager.id) else { return }
      stored.state = isAway ? .down : .ready
      stored.message = isAway ? "this manager has been silent for \(downAfter.components.seconds) s" : ""
      if stored != transaction.view.node(manager.id) { try transaction.put(stored) }
    }
    loops.logger.log(
      level: isAway ? .warning : .notice, isAway ? "node.down" : "node.up", metadata: ["node": "\(manager.id)"])
  }
}

extension ClusterNode {
  package var member: MemberID { MemberID(rawValue: memberID) }

  /// Whether the node is a manager and is not being removed.
  package var isLastingManager: Bool { isManager && !leaving }
}

extension RaftOverview {
  /// Returns how long the member has been silent, counting only the time since this manager became the leader.
  func absence(of member: MemberID, leading: Duration) -> Duration {
    member == own ? .zero : min(silence[member] ?? leading, leading)
  }

  func hasMember(_ member: MemberID) -> Bool {
    // While a membership change is in progress, assume that the member is in the old or the new configuration.
    isChangingMembers || configuration.voters.contains(member) || configuration.learners.contains(member)
  }
}
