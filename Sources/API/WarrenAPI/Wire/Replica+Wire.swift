package import ClusterModel
import SwiftProtobuf
package import WarrenProto

extension Replica {
  package init(wire: Warren_V1_Replica) {
    self.init(epoch: wire.epoch, generation: wire.generation)
    isFenced = wire.fenced
    dataIDs = Set(wire.dataIds)
    fileDataIDs = Set(wire.fileDataIds)
    sizeBytes = wire.sizeBytes
    confirmedAt = Timestamp(wire: wire.confirmedAt)
    age = Duration(wire: wire.age)
    isAgeEstimated = wire.ageEstimated
    if wire.hasWalAge { walAge = Duration(wire: wire.walAge) }
    if wire.hasCommits { commits = CommitState(wire: wire.commits) }
    if wire.hasSoundAt { soundAt = Timestamp(wire: wire.soundAt) }
  }

  package var wire: Warren_V1_Replica {
    .with {
      $0.epoch = epoch
      $0.generation = generation
      $0.fenced = isFenced
      $0.dataIds = dataIDs.sorted()
      $0.fileDataIds = fileDataIDs.sorted()
      $0.sizeBytes = sizeBytes
      $0.confirmedAt = confirmedAt.wire
      $0.age = age.wire
      $0.ageEstimated = isAgeEstimated
      if let walAge { $0.walAge = walAge.wire }
      if let commits { $0.commits = commits.wire }
      if let soundAt { $0.soundAt = soundAt.wire }
    }
  }
}

extension ReplicaStatus {
  package init(wire: Warren_V1_ReplicaStatus) {
    self.init(group: wire.groupID)
    if wire.hasReplica { replica = Replica(wire: wire.replica) }
    problem = wire.problem.clipped(toBytes: 1024)
    if wire.hasProgress {
      progress = Progress(doneBytes: wire.progress.doneBytes, totalBytes: wire.progress.totalBytes)
    }
    frozenFor = Duration(wire: wire.frozenFor)
    isOutOfRoom = wire.outOfRoom
    verification = ReplicaVerification(wire: wire.verification)
    unwritableDataIDs = Set(wire.unwritableDataIds)
    walProblem = wire.walProblem.clipped(toBytes: 400)
    walDetail = wire.walDetail.clipped(toBytes: 700)
    asyncReason = wire.asyncReason.clipped(toBytes: 400)
    notKept = wire.notKept.prefix(4).map { $0.clipped(toBytes: 200) }
    if wire.hasRoundTrip { roundTrip = Duration(wire: wire.roundTrip) }
  }

  package var wire: Warren_V1_ReplicaStatus {
    .with {
      $0.groupID = group
      if let replica { $0.replica = replica.wire }
      $0.problem = problem
      if let progress {
        $0.progress.doneBytes = progress.doneBytes
        $0.progress.totalBytes = progress.totalBytes
      }
      $0.frozenFor = frozenFor.wire
      $0.outOfRoom = isOutOfRoom
      $0.verification = verification.wire
      $0.unwritableDataIds = unwritableDataIDs.sorted()
      $0.walProblem = walProblem
      $0.walDetail = walDetail
      $0.asyncReason = asyncReason
      $0.notKept = notKept
      if let roundTrip { $0.roundTrip = roundTrip.wire }
    }
  }
}

extension ReplicaVerification {
  package init(wire: Warren_V1_StandbyVerification) {
    self.init()
    if wire.hasVerifiedAt { verifiedAt = Timestamp(wire: wire.verifiedAt) }
    differences = wire.differences.prefix(Self.mostDifferences).map { $0.clipped(toBytes: 1024) }
    differenceCount = Int(wire.differenceCount)
  }

  package var wire: Warren_V1_StandbyVerification {
    .with {
      if let verifiedAt { $0.verifiedAt = verifiedAt.wire }
      $0.differences = differences
      $0.differenceCount = UInt32(clamping: differenceCount)
    }
  }
}

extension ReplicaSync {
  package init(wire: Warren_V1_ReplicaSync) {
    self.init(group: wire.groupID, generation: wire.generation, isFinal: wire.isFinal)
    verifies = wire.verify
  }

  package var wire: Warren_V1_ReplicaSync {
    .with {
      $0.groupID = group
      $0.generation = generation
      $0.isFinal = isFinal
      $0.verify = verifies
    }
  }
}

extension ReplicaPromotion {
  package init(wire: Warren_V1_ReplicaPromotion) {
    self.init(group: wire.groupID, epoch: wire.epoch, volumes: wire.volumes.mapValues { VolumeCopy(wire: $0) })
  }

  package var wire: Warren_V1_ReplicaPromotion {
    .with {
      $0.groupID = group
      $0.epoch = epoch
      $0.volumes = volumes.mapValues(\.wire)
    }
  }
}
