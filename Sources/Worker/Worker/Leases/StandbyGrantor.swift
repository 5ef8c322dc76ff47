package import ClusterModel
import Orchestration
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// Grants leases to primary nodes whose data has its standby copy on this node. It works without a manager.
package actor StandbyGrantor: NodeReconciler, LeaseOperations {
  private let journal: Journal
  private let stopwatch: Stopwatch
  private let newGrantor: LeaseGrantor
  private var terms: [StandbyPlan.ID: LeaseTerms] = [:]
  /// The grant state of each standby group. An entry is kept after its standby plan is removed, because the plan may be
  /// assigned again while a granted lease is still valid.
  private var grantors: [StandbyPlan.ID: LeaseGrantor] = [:]

  package init(node: NodeID, journal: Journal, clock: any Clock<Duration> = .continuous) {
    self.journal = journal
    stopwatch = Stopwatch(clock)
    newGrantor = LeaseGrantor(.standby(node))
  }

  package func take(_ state: Assignment) async {
    state.apply(\.standbys, to: &terms) { $0.group.leaseTerms }
  }

  /// Answers the lease request of a peer that has authenticated with the group's key. An empty answer is a refusal.
  package func answer(_ bytes: [UInt8], inGroup group: String) -> [UInt8] {
    guard let terms = terms[group], let request = try? Warren_V1_LeaseRequest(serializedBytes: bytes) else { return [] }
    // A request with the current epoch must come from the primary, because no other node uses that epoch.
    let answer = grantors[group, default: newGrantor].answer(
      terms.primary, epoch: request.epoch, terms: terms, now: stopwatch.elapsed)
    return (try? answer.wire.serializedBytes()) ?? []
  }

  package func grantorStatus(ofGroup group: String) async -> GrantorStatus {
    let durable = await journal.leaseTerms(ofGroup: group)
    return grantors[group, default: newGrantor].status(terms: terms[group], durable: durable, now: stopwatch.elapsed)
  }
}

extension Journal {
  /// Returns the group's lease terms as stored on disk, which are the terms that would survive a restart. The terms in
  /// memory may be newer, because reconcilers also receive plans that could not be written to the journal.
  func leaseTerms(ofGroup group: String) async -> LeaseTerms? {
    try? await standbyPlans.read().records.first { $0.id == group }?.group.leaseTerms
  }
}
