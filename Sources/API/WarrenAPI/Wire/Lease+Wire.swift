package import ClusterModel
import SwiftProtobuf
package import WarrenProto

extension LeaseRequest {
  package init(wire: Warren_V1_LeaseRequest) {
    if wire.hasStoppingDaemon {
      self = .pause(group: wire.groupID, daemon: Timestamp(wire: wire.stoppingDaemon))
    } else if wire.hasCommits {
      self = .commits(group: wire.groupID, CommitState(wire: wire.commits))
    } else if wire.taskID.isEmpty {
      self = .lease(group: wire.groupID, epoch: wire.epoch)
    } else {
      self = .release(task: TaskID(wire.taskID), dataID: wire.dataID)
    }
  }

  package var wire: Warren_V1_LeaseRequest {
    .with {
      switch self {
      case .lease(let group, let epoch):
        $0.groupID = group
        $0.epoch = epoch
      case .release(let task, let data):
        $0.taskID = task.rawValue
        $0.dataID = data
      case .pause(let group, let daemon):
        // Without an epoch, a leader of 0.8.0 grants nothing.
        $0.groupID = group
        $0.stoppingDaemon = daemon.wire
      case .commits(let group, let state):
        $0.groupID = group
        $0.commits = state.wire
      }
    }
  }
}

extension LeaseAnswer {
  package init(wire: Warren_V1_LeaseAnswer) {
    self = wire.superseded ? .superseded : wire.granted ? .granted : .refused
  }

  package var wire: Warren_V1_LeaseAnswer {
    .with {
      $0.granted = self == .granted
      $0.superseded = self == .superseded
    }
  }
}

extension GrantorStatus {
  package init(wire: Warren_V1_GrantorStatus) {
    self.init(
      remaining: Duration(wire: wire.remaining), silence: Duration(wire: wire.silence),
      hasHeardPrimary: wire.heardPrimary, revokedFor: OperationID(wire: wire.revokedFor))
    if wire.hasReturnedBy {
      returned = ReturnedLease(by: Timestamp(wire: wire.returnedBy), generation: wire.returnedGeneration)
    }
  }

  package var wire: Warren_V1_GrantorStatus {
    .with {
      $0.remaining = remaining.wire
      $0.silence = silence.wire
      $0.heardPrimary = hasHeardPrimary
      $0.revokedFor = revokedFor?.rawValue ?? ""
      guard let returned else { return }
      $0.returnedBy = returned.daemon.wire
      $0.returnedGeneration = returned.generation
    }
  }
}
