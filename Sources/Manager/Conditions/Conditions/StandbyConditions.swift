import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import Protection

/// Reports standby copies that would not protect the data as the user expects. A message refers to a standby group by
/// the name of the group's first volume that has a standby policy.
enum StandbyConditions {
  private static let unverifiedAfter = Duration.seconds(14 * 24 * 3600)

  static func find(_ inputs: ConditionInputs) -> [Condition] {
    let statuses = StandbyStatus.all(in: inputs.view, reports: inputs.replicas, now: inputs.now)
    return ungrouped(inputs)
      + statuses.flatMap { status -> [Condition] in
        // Skip a group whose primary is lost, since `FailoverConditions` reports that.
        guard inputs.view.hasPrimary(status.group) else { return [] }
        let records = status.placement.records
        guard let name = (records.first { $0.standby != nil } ?? records.first)?.name else { return [] }
        let rules = [copy, soundCopy, stream, commits, freeze, failover, verification, recovery]
        return rules.compactMap { $0(status, name, inputs) }.map { found in
          var condition = found
          let nodes = [status.group.primary, status.group.standbyNode].compactMap(\.self)
          let away = nodes.filter(inputs.view.isLost)
          // If any nodes are unavailable, list only those, so that silencing such a node also silences the condition.
          condition.nodes = away.isEmpty ? nodes : away
          // After a reboot's failover, the old node may be the only one that can take the standby.
          if status.group.standbyNode == nil, let old = status.group.lastFailover?.from,
            inputs.view.node(old)?.isRebooting == true
          {
            condition.nodes = [old]
          }
          condition.services = status.placement.services.map(\.spec.name)
          return condition
        }
      }
  }

  /// Reports the volumes that the leader has yet to put into a standby group.
  private static func ungrouped(_ inputs: ConditionInputs) -> [Condition] {
    let view = inputs.view
    return view.volumes.filter { volume in
      volume.standby != nil && volume.hasData && volume.obstacleToStandby == nil
        && view.standbyGroup(of: view.outermost(volume).id) == nil
    }.map {
      Condition(
        "standby-pending", .warning, ConditionSubject("volume", $0.name), incident: "standby", since: inputs.now,
        summary: "volume \($0.name) has no standby yet: a node is being chosen",
        nextStep: "warren volume inspect \($0.name)")
    }
  }

  private static func copy(_ status: StandbyStatus, _ name: String, _ inputs: ConditionInputs) -> Condition? {
    let age = status.replica?.age ?? .zero
    let summary: String
    switch status.state {
    case .ok, .promoting: return nil
    // Only the leader receives reports about standby copies, so a follower cannot tell whether one is pending.
    case .pending where !inputs.raft.isLeader: return nil
    case .pending: summary = "volume \(name) has no standby yet"
    case .missing: summary = "volume \(name) has no standby"
    case .failing: summary = "the standby of volume \(name) is not being updated"
    case .old: summary = "the standby of volume \(name) is \(DurationText.format(age)) old"
    }
    let isTooOld = status.state == .old && age > status.group.policy.maxLoss
    var condition = Condition(
      "standby-\(status.state.rawValue)", isTooOld ? .critical : .warning, ConditionSubject("volume", name),
      incident: "standby", since: status.state == .old ? inputs.now + (status.oldAfter - age) : inputs.now,
      summary: "\(summary): \(status.cause)",
      nextStep: "warren volume inspect \(name)")
    condition.detail = status.report?.problem ?? ""
    condition.sendsDetail = true
    return condition
  }

  private static func soundCopy(_ status: StandbyStatus, _ name: String, _ inputs: ConditionInputs) -> Condition? {
    let group = status.group
    let kept = status.replica?.soundAt
    // A standby's node that is silent may still have the copy, unless a failover has moved that.
    let hasLeft = status.report?.hasAnswered == true || group.lastFailover?.at ?? .epoch > group.soundCopy ?? .epoch
    let trashed = group.soundCopy.flatMap { hasLeft && inputs.now - $0 < VolumeCopy.trashPeriod ? $0 : nil }
    guard let time = kept ?? trashed, !status.placement.doWritersSeemWell(now: inputs.now) else { return nil }
    let place = kept == nil ? "the trash" : "node \(group.standbyNode ?? "")"
    return Condition(
      "standby-keeps-sound-copy", .warning, ConditionSubject("volume", name), since: time,
      summary: "a writer of volume \(name) has failed, so \(place) keeps its last sound copy, "
        + "of \(time.inWholeSeconds)",
      nextStep: "if the data is damaged, return to that copy: "
        + (kept == nil ? "" : "warren volume failover \(name) --detach; when that has ended: ")
        + StandbyGroup.commandsToSoundCopy(of: inputs.view.volumes(of: group)))
  }

  private static func stream(_ status: StandbyStatus, _ name: String, _ inputs: ConditionInputs) -> Condition? {
    guard let problem = status.walProblem, let replica = status.replica else { return nil }
    var condition = Condition(
      "standby-not-streaming", .warning, ConditionSubject("volume", name), since: inputs.now,
      summary: "a failover of volume \(name) would lose \(DurationText.format(replica.walAge ?? replica.age)) of "
        + "commits, because its log does not stream: \(problem)",
      nextStep: "warren volume inspect \(name)")
    condition.detail = status.report?.walDetail ?? ""
    return condition
  }

  private static func commits(_ status: StandbyStatus, _ name: String, _ inputs: ConditionInputs) -> Condition? {
    guard status.group.waitsForStandby || status.group.policy.wal == .sync, let reason = status.asyncReason
    else { return nil }
    return Condition(
      "standby-out-of-sync", .warning, ConditionSubject("volume", name), since: inputs.now,
      summary: "a failover of volume \(name) could lose commits, because they do not wait for its standby: \(reason)",
      nextStep: "warren volume inspect \(name)")
  }

  private static func freeze(_ status: StandbyStatus, _ name: String, _ inputs: ConditionInputs) -> Condition? {
    guard let report = status.report, report.problem.isEmpty, status.replica?.walAge == nil,
      let freeze = LongFreeze(report.frozenFor, limit: status.group.policy.maxFreeze)
    else { return nil }
    return Condition(
      "standby-freeze-long", .warning, ConditionSubject("volume", name), since: inputs.now,
      summary: "the last copy to the standby of volume \(name) \(freeze)",
      nextStep: "keep the data on XFS, or use the database's own replication; "
        + "to accept longer freezes: warren volume update \(name) --max-freeze \(freeze.suggestedLimit)")
  }

  private static func failover(_ status: StandbyStatus, _ name: String, _ inputs: ConditionInputs) -> Condition? {
    guard let obstacle = status.failoverObstacle, status.state != .promoting else { return nil }
    var condition = Condition(
      "standby-unusable", .warning, ConditionSubject("volume", name), since: inputs.now,
      summary: "volume \(name) would not fail over\(status.wantsAuto ? " automatically" : ""): \(obstacle)",
      nextStep: "warren volume inspect \(name)")
    condition.detail = status.report?.imageProblem ?? ""
    return condition
  }

  private static func verification(_ status: StandbyStatus, _ name: String, _ inputs: ConditionInputs) -> Condition? {
    // The files of a standby server differ by design, and are not compared.
    guard status.replica?.walAge == nil, let result = status.report?.verification else { return nil }
    let subject = ConditionSubject("volume", name)
    if result.differenceCount > 0 {
      var condition = Condition(
        "standby-differed", .warning, subject, since: inputs.now,
        summary: "the standby of volume \(name) has differed from its data in \(result.differenceCount) of its files",
        nextStep: "check the disks of both nodes, then run: warren volume verify \(name)")
      condition.detail = result.differenceList
      return condition
    }
    let due = max(result.verifiedAt ?? .epoch, status.group.meta.updatedAt) + unverifiedAfter
    guard status.replica != nil, inputs.now > due else { return nil }
    return Condition(
      "standby-unverified", .warning, subject, since: due,
      summary: "the standby of volume \(name) has not been verified for two weeks",
      nextStep: "warren volume verify \(name)")
  }

  /// Warns if the cluster state has not been backed up since the standby group last changed. If the only manager is
  /// then lost, the standby copy cannot be used.
  private static func recovery(_ status: StandbyStatus, _ name: String, _ inputs: ConditionInputs) -> Condition? {
    let view = inputs.view
    let group = status.group
    let saved = view.backupRecords.filter { $0.subject == BackupRecord.state }.compactMap(\.succeededAt).max()
    guard view.onlyManager?.id == group.primary, group.standbyNode != nil,
      saved.map({ $0 < group.meta.updatedAt }) ?? true
    else {
      return nil
    }
    return Condition(
      "standby-needs-backup", .warning, ConditionSubject("volume", name), since: group.meta.updatedAt,
      summary: "volume \(name) is on the only manager, and no backup of the cluster's state knows its present standby",
      nextStep: view.backupDestinations.isEmpty ? "warren backup add --help" : "warren backup run",
      actions: view.backupDestinations.isEmpty ? [] : [SuggestedAction(.backup, isWholeStep: true)])
  }
}
