import ClusterModel
import ClusterStore
import Logging
import ManagerCore
import NodeMembership

extension Dispatcher {
  /// A worker that lost all managers tries them again after 8 s at the latest, and each that is silent costs it 2 s
  /// more: a new leader must not expect it earlier. With a leader, those that are silent are a minority.
  static func freshGrace(managers: Int) -> Duration { .seconds(10 + 2 * ((max(managers, 1) - 1) / 2)) }
  /// After a recovery or restoration people may have to tell workers where the manager is now.
  private static let refoundedGrace = Duration.seconds(600)

  /// What is left of that: the number of a new group of managers is the time in milliseconds when it was founded, by
  /// the clock of its founder.
  static func refoundedGrace(of view: StoreView, now: Timestamp) -> Duration {
    guard let founder = view.cluster?.founder, founder > 0 else { return .zero }
    let age = now - Timestamp(seconds: Int64(clamping: founder / 1000))
    return age < .seconds(-1000) ? .zero : min(max(.zero, refoundedGrace - age), refoundedGrace)
  }

  /// Marks the node down unless its worker returns in time.
  func waitForReturn(of node: NodeID, _ absence: Absence) async {
    guard absences[node]?.number == absence.number else { return }
    await waitForOrderedRestart(of: node)
    try? await clock.sleep(for: absence.grace)
    await LeaderLoop("mark-node-down", of: node.rawValue, in: loops, retryDelay: .seconds(1)).run {
      // What was decided for another node may be about this one too; decided again, it would be stored after the first
      // of them had returned.
      let turn = await decisions.enter()
      defer { turn.leave() }
      guard !Task.isCancelled, absences[node]?.number == absence.number else { return .done }
      // With no worker left it may be this manager that is cut off: none of those is a place for another one's tasks.
      var missing = [node: absence]
      for (other, its) in absences where sessions.isEmpty && its.grace <= max(absence.grace, usualGrace) {
        if !isRestarting(other) { missing[other] = its }
      }
      try await markDown(missing.keys.sorted())
      for (node, absence) in missing where absences[node]?.number == absence.number { absences[node] = nil }
      // One of them may be ready again by now, with the first that returned, and still away.
      expectAll(store.view)
      return .done
    }
  }

  func isRestarting(_ node: NodeID) -> Bool { restartTimeLeft(of: node) > .zero }

  private func restartTimeLeft(of node: NodeID) -> Duration {
    store.view.node(node)?.restartTimeLeft(at: store.now()) ?? .zero
  }

  /// Returns when the order ends or its time is up. Renewing the order does not extend a wait that has begun.
  private func waitForOrderedRestart(of node: NodeID) async {
    let timeLeft = restartTimeLeft(of: node)
    guard timeLeft > .zero else { return }
    logger.notice("node.restart-awaited", metadata: ["node": "\(node)", "for": "\(timeLeft)"])
    _ = try? await withDeadline(timeLeft, clock: clock) { [store] in
      await store.until([.node]) { $0.node(node)?.orderedRestart == nil }
    }
  }

  private func markDown(_ nodes: [NodeID]) async throws {
    let isAway = { self.sessions[$0] == nil }
    try await store.update(in: term) { transaction in
      for node in nodes where isAway(node) {
        guard let stored = transaction.view.node(node), stored.state == .ready else { continue }
        try transaction.put(NodeRegistration.wentAway(stored, silentFor: downAfter))
      }
    }
    for node in nodes { logger.warning("node.down", metadata: ["node": "\(node)"]) }
  }

  /// After a start (and after a change of leader) every worker gets a fresh grace. A node that is a manager only has no
  /// session to miss.
  func expectAll(_ view: StoreView) {
    let grace = max(usualGrace, Self.refoundedGrace(of: view, now: store.now()))
    for node in view.nodes where node.state == .ready && node.isWorker {
      if sessions[node.id] == nil, absences[node.id] == nil { noteAbsence(of: node.id, grace: grace) }
    }
  }

  /// The first worker is there after a time without any: it was this manager that was away, and the others are on their
  /// way.
  func expectOthers() {
    for (node, absence) in absences where absence.grace < usualGrace { noteAbsence(of: node, grace: usualGrace) }
  }

  /// Of a worker that may have lost all managers.
  var usualGrace: Duration {
    max(downAfter, Self.freshGrace(managers: store.view.nodes.count(where: \.isLastingManager)))
  }
}
