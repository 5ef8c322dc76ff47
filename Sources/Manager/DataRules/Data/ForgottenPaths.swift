import ClusterModel
import ClusterStore
import Orchestration

/// Turns the nodes' notes of paths that a restored store does not know into claims. Pure.
///
/// The scheduler and the workers see only records, so without a claim they would take such a path for a new one.
struct ForgottenPaths {
  let survey: DataSurvey
  let now: Timestamp

  /// A global service has its paths on every node, so a node's own directory is evident.
  func claim(forGlobal service: ClusterService, in transaction: inout StoreTransaction) throws {
    let spec = service.spec
    let records = PathRecords(transaction.base.volumes)
    for path in Self.createdPaths(of: spec) {
      for node in Set(survey.nodes(thatHaveUsed: path, in: transaction.view)).sorted() {
        // By the base, so that a release does not get back the record that it has just removed.
        guard spec.allows(node, in: transaction.view), !records[path].contains(where: { $0.nodeID == node }) else {
          continue
        }
        try PathClaims.claim(path, on: node, for: ClusterVolume.User(spec), survey, in: &transaction)
      }
    }
  }

  /// A slot that has no data in a path also claims each node that has used the path since the backup. A note does not
  /// name its service, so a slot with several claims waits for the operator's choice.
  func claim(forSlotsOf service: ClusterService, in transaction: inout StoreTransaction) throws -> [Finding] {
    let spec = service.spec
    var findings: [Finding] = []
    for path in Self.createdPaths(of: spec) {
      let records = PathRecords(transaction.view.volumes)
      let taken = records[path].filter { $0.hasUser(spec.name) }.compactMap(\.nodeID)
      let nodes = survey.nodes(thatUsedAfterBackup: path, in: transaction.view).filter {
        spec.allows($0, in: transaction.view) && !taken.contains($0)
      }
      for slot in service.dataSlots where !nodes.isEmpty {
        let own = records.claims(of: spec.name, slot: slot, on: path)
        // A further slot may have shared another's directory, but must not be given that without a choice.
        let isFurther = own.isEmpty && slot > 1
        let candidates = isFurther ? nodes + taken.distinct(by: \.self) : nodes
        // The data of a claim that the slot has never been placed on may be another service's.
        let hasData = own.contains { $0.hasData && (service.pins[slot] != nil || $0.lastUsers.count == 1) }
        if hasData || isFurther && (spec.sharesPaths || candidates.count == 1) { continue }
        let isShared = own.isEmpty ? spec.sharesPaths : !own.contains { $0.hasUser(spec.name, slot: slot) }
        let user = ClusterVolume.User(spec, slot: isShared ? 0 : slot)
        let placed = transaction.view.tasks(using: own).filter { $0.serviceID == service.id && $0.slot == slot }
        try VolumeRecords.stop(placed, now: now, in: &transaction)
        for node in candidates {
          let record = try PathClaims.claim(path, on: node, for: user, survey, in: &transaction)
          let text = "\(record.placeText) was used after the restored backup, and may be the data of \(spec.name)"
          findings.append(record.finding(.dataFound, text))
        }
      }
    }
    return findings.distinct(by: \.self)
  }

  /// Marks a path as having data if its node has noted it. So is a relative path that has got another directory since
  /// the backup: its node then holds the task instead of making the old one, until a deploy takes the new one.
  func noteData(of id: VolumeID, in transaction: inout StoreTransaction) throws -> [Finding] {
    let view = transaction.view
    guard var record = view.volume(id), !record.hasData else { return [] }
    var findings: [Finding] = []
    if survey.copy(of: record) == nil {
      guard record.kind == .relativePath, let restoration = view.cluster?.restoration,
        record.meta.createdAt < restoration.at, survey.state(of: record.path, on: record.nodeID) == .missing,
        let other = survey.strays(in: view, where: { $0.name == record.name }).first,
        restoration.hasForgotten(other.usedAt)
      else { return [] }
      try VolumeRecords.stopUsers(of: [record], now: now, in: &transaction)
      let text = "node \(other.node) has the data that \(record.placeText) stands for; deploy its Compose file again"
      findings.append(record.finding(.dataMissing, text))
    }
    record.hasData = true
    try transaction.put(record)
    return findings
  }

  /// The written paths that a node would make, empty, if it lacked them.
  private static func createdPaths(of spec: ServiceSpec) -> [String] {
    Set(spec.task.container.mounts.filter { $0.createsSource && !$0.readOnly }.compactMap(\.dataPath)).sorted()
  }
}

extension DataSurvey {
  /// Where a service that the backup has without pins may have run since, by the notes of the paths that it claims.
  func nodes(
    withForgottenUseOf claims: [ClusterVolume], by service: ClusterService, in transaction: StoreTransaction
  ) -> [NodeID] {
    guard let restoration = transaction.view.cluster?.restoration, let old = transaction.base.service(service.id),
      old.pins.isEmpty, old.meta.createdAt < restoration.at
    else { return [] }
    return claims.filter { old.spec.task.writtenPaths.contains($0.path) }.filter {
      copy(of: $0)?.usedAt.map(restoration.hasForgotten) ?? silent.contains($0.nodeID ?? "")
    }.compactMap(\.nodeID)
  }
}
