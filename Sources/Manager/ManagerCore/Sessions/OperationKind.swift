import ClusterModel
import WarrenProto

/// The kinds of operations on a node. Each has its own limit, so that long-running ones cannot crowd out the others.
package enum OperationKind: CaseIterable, Sendable {
  case followedLog, log, command, other

  init(_ request: Warren_V1_OperationStart.OneOf_Request?) {
    switch request {
    case .logs(let query): self = query.follow ? .followedLog : .log
    case .exec: self = .command
    default: self = .other
    }
  }

  /// How many operations of this kind may run at once on one node. Reading a service's logs takes one for each task.
  package var limit: Int {
    switch self {
    case .followedLog, .log: ClusterNode.mostTasks
    case .command, .other: 256
    }
  }

  /// The kind's name in error messages.
  var plural: String {
    switch self {
    case .followedLog: "followed logs"
    case .log: "requests for logs"
    case .command: "commands"
    case .other: "requests"
    }
  }
}

extension Warren_V1_OperationStart.OneOf_Request {
  /// Whether the call only reads, or keeps a backup or a standby going. An outdated node ignores the fields that it
  /// does not know, so any other call might change more than it names.
  var isSafeOnOutdatedNode: Bool {
    switch self {
    case .logs, .listProcesses, .copyFrom, .listListeners, .listUsage, .listUsageHistory, .measureDisks: true
    case .listImages, .exportImage, .findLayer, .lookUpTag, .checkPlatform: true
    case .listPeers, .probePorts, .probeAddress: true
    case .listVolumes, .exportVolume, .checksumVolume, .listTrash, .surveyData, .getSyncBase: true
    case .probeRepository, .runBackup, .listReplicas, .syncReplica, .getGrantorStatus: true
    default: false
    }
  }
}
