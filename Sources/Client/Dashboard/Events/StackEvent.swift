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

  /// Newest first.
  let deploys: [EncodableMessage]
  /// For each service, the last failed exit that left log lines; newest first. A rollout may have replaced the task
  /// since then.
  let crashes: [Crash]

  init(deploys: [Warren_V1_StackDeploy], tasks: [Warren_V1_Task]) {
    self.deploys = deploys.map(EncodableMessage.init)
    let failed = tasks.filter { !$0.status.lastExit.lastLines.isEmpty }
    let newestFirst = failed.sorted { Timestamp(wire: $0.status.lastExit.at) > Timestamp(wire: $1.status.lastExit.at) }
    crashes = newestFirst.distinct(by: \.serviceName).map {
      Crash(service: $0.serviceName, exit: EncodableMessage($0.status.lastExit))
    }
  }
}
