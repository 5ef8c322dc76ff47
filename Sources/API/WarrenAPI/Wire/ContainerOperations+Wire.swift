package import ClusterModel
import SwiftProtobuf
package import WarrenProto

extension CopySource {
  package init(wire: Warren_V1_CopyFromTaskRequest) { self.init(path: wire.path, followsLink: wire.followLink) }

  package func wire(in task: TaskID) -> Warren_V1_CopyFromTaskRequest {
    .with {
      $0.task = task.rawValue
      $0.path = path
      $0.followLink = followsLink
    }
  }
}

extension CopyDestination {
  package init(wire: Warren_V1_CopyDestination) {
    let name = wire.sourceName.isEmpty ? nil : wire.sourceName
    self.init(path: wire.path, sourceName: name, chownsToUser: wire.chownToUser)
  }

  package func wire(in task: TaskID) -> Warren_V1_CopyDestination {
    .with {
      $0.task = task.rawValue
      $0.path = path
      $0.sourceName = sourceName ?? ""
      $0.chownToUser = chownsToUser
    }
  }
}

extension TaskProcess {
  package init(wire: Warren_V1_TaskProcess) {
    self.init(pid: wire.pid)
    parentPID = wire.parentPid
    user = wire.user
    age = Duration(wire: wire.age)
    cpuTime = Duration(wire: wire.cpuTime)
    residentBytes = wire.residentBytes
    command = wire.command
  }

  package func wire(in task: TaskID) -> Warren_V1_TaskProcess {
    .with {
      $0.taskID = task.rawValue
      $0.pid = pid
      $0.parentPid = parentPID
      $0.user = user
      $0.age = age.wire
      $0.cpuTime = cpuTime.wire
      $0.residentBytes = residentBytes
      $0.command = command
    }
  }
}
