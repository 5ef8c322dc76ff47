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
  /// Newest first.
  let deploys: [EncodableMessage]
  /// Each service's most recent crash that has log output, newest first. The task may since have been replaced.
  let crashes: [Crash]

  init(_ stack: Warren_V1_GetStackResponse, tasks: [Warren_V1_Task]) {
    commit = stack.commit
    deploys = stack.deploys.map(EncodableMessage.init)
    let failed = tasks.filter { !$0.status.lastExit.lastLines.isEmpty && ExitStatus(wire: $0.status.lastExit).isCrash }
    let newestFirst = failed.sorted { Timestamp(wire: $0.status.lastExit.at) > Timestamp(wire: $1.status.lastExit.at) }
    crashes = newestFirst.distinct(by: \.serviceName).map {
      Crash(service: $0.serviceName, exit: EncodableMessage($0.status.lastExit))
    }
  }
}
