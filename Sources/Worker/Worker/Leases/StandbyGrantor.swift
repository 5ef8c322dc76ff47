package import ClusterModel
import Orchestration
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// Grants leases to primary nodes whose data has its standby copy on this node. It works without a manager.
package actor StandbyGrantor: NodeReconciler, LeaseOperations {
  /// A primary that shuts down with this node, as on a signal from a UPS, says so within this time.
  private static let shutdownNotice = LeaseTerms.renewalInterval + .seconds(1)
  private static let lastCopyLimit = Duration.seconds(180)

  private let journal: Journal
  private let clock: any Clock<Duration>
  private let stopwatch: Stopwatch
  private let node: NodeID
  private var returned: ReturnedLeaseFile
  private var terms: [StandbyPlan.ID: LeaseTerms] = [:]
  /// The grant state of each standby group. An entry is kept after its standby plan is removed, because the plan may be
  /// assigned again while a granted lease is still valid.
  private var grantors: [StandbyPlan.ID: LeaseGrantor] = [:]
  /// When each group's primary last asked, if it said that it is shutting down.
  private var leaving: [StandbyPlan.ID: Duration] = [:]
  private var expectedAt: Duration?

  /// - Parameter path: the file that lists the leases which primaries have given back.
  package init(node: NodeID, path: String, journal: Journal, clock: any Clock<Duration> = .continuous) {
    self.journal = journal
    self.clock = clock
    stopwatch = Stopwatch(clock)
    self.node = node
    returned = ReturnedLeaseFile(path: path)
  }

  package func take(_ state: Assignment) async {
    state.apply(\.standbys, to: &terms) { $0.group.leaseTerms }
    for (group, lease) in returned.saved where state.isComplete && terms[group]?.generation != lease.generation {
      try? returned.save(nil, of: group)
    }
  }

  private func grantor(of group: String) -> LeaseGrantor {
    grantors[group] ?? LeaseGrantor(.standby(node), returned: returned.saved[group])
  }

  /// Answers the lease request of a peer that has authenticated with the group's key. An empty answer is a refusal.
  package func answer(_ bytes: [UInt8], inGroup group: String) -> [UInt8] {
    guard let terms = terms[group], let request = try? Warren_V1_LeaseRequest(serializedBytes: bytes) else { return [] }
    let daemon = request.hasStartedAt ? Timestamp(wire: request.startedAt) : nil
    leaving[group] = request.shuttingDown ? stopwatch.elapsed : nil
    var grantor = grantor(of: group)
    var answer = LeaseAnswer.refused
    // A request with the current epoch must come from the primary, because no other node uses that epoch.
    if request.returnedGeneration == 0 {
      answer = grantor.answer(terms.primary, daemon: daemon, epoch: request.epoch, terms: terms, now: stopwatch.elapsed)
    } else if let daemon, request.epoch == terms.epoch {
      let lease = ReturnedLease(by: daemon, generation: request.returnedGeneration)
      grantor.takeBack(lease, terms: terms, now: stopwatch.elapsed)
    }
    do { try returned.save(grantor.returned, of: group) } catch { return [] }
    grantors[group] = grantor
    return (try? answer.wire.serializedBytes()) ?? []
  }

  package func expectShutdown() async { expectedAt = stopwatch.elapsed }

  /// Stays up for the last copies of primaries that shut down too.
  package func shutDown(isIdle: @escaping @Sendable () async -> Bool) async {
    guard terms.values.contains(where: { $0.standby == node }) else { return }
    let start = expectedAt ?? stopwatch.elapsed
    func isCopyDue(at now: Duration) -> Bool {
      now < start + Self.shutdownNotice
        || leaving.contains { returned.saved[$0.key] == nil && now < $0.value + Self.shutdownNotice * 2 }
    }
    while stopwatch.elapsed < start + Self.lastCopyLimit, isCopyDue(at: stopwatch.elapsed) {
      guard (try? await clock.sleep(for: .milliseconds(100))) != nil else { return }
    }
  }

  package func grantorStatus(ofGroup group: String) async -> GrantorStatus {
    let durable = await journal.leaseTerms(ofGroup: group)
    return grantor(of: group).status(terms: terms[group], durable: durable, now: stopwatch.elapsed)
  }
}

extension Journal {
  /// Returns the group's lease terms as stored on disk, which are the terms that would survive a restart. The terms in
  /// memory may be newer, because reconcilers also receive plans that could not be written to the journal.
  func leaseTerms(ofGroup group: String) async -> LeaseTerms? {
    try? await standbyPlans.read().records.first { $0.id == group }?.group.leaseTerms
  }
}
