import ClusterModel
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// The data that a stack's page needs in addition to `ObjectsEvent`.
struct StackEvent: Encodable {
  struct Crash: Encodable {
    let service: String
    let exit: EncodableMessage
  }

  let commit: String
  /// The stack's state under `stack follow`.
  let summary: EncodableMessage
  /// Newest first.
  let deploys: [EncodableMessage]
  /// Each service's most recent crash that has log output, newest first. The task may since have been replaced.
  let crashes: [Crash]

  init(_ stack: Warren_V1_GetStackResponse, tasks: [Warren_V1_Task]) {
    commit = stack.commit
    summary = EncodableMessage(stack.summary)
    deploys = stack.deploys.map(EncodableMessage.init)
    let failed = tasks.filter { !$0.status.lastExit.lastLines.isEmpty && $0.hasCrashed }
    let newestFirst = failed.sorted { Timestamp(wire: $0.status.lastExit.at) > Timestamp(wire: $1.status.lastExit.at) }
    crashes = newestFirst.distinct(by: \.serviceName).map {
      Crash(service: $0.serviceName, exit: EncodableMessage($0.status.lastExit))
    }
  }
}

extension Warren_V1_Task {
  /// Whether the last exit was a crash. A container that is stopped for an update may exit with any status.
  fileprivate var hasCrashed: Bool {
    let exit = ExitStatus(wire: status.lastExit)
    guard desiredState != .running, status.state != .failed else { return exit.isCrash }
    return exit.isCrash && hasCrashes && exit.at < Timestamp(wire: retiredAt)
  }
}
