package import ClusterModel
import SwiftProtobuf
package import WarrenProto

extension LogQuery {
  package init(wire: Warren_V1_LogOperation) {
    self.init(
      follow: wire.follow, tail: wire.hasTail ? Int(wire.tail) : nil,
      since: wire.hasSince ? Timestamp(wire: wire.since) : nil,
      until: wire.hasUntil ? Timestamp(wire: wire.until) : nil)
  }

  package func wire(of task: TaskID) -> Warren_V1_LogOperation {
    .with {
      $0.task = task.rawValue
      $0.follow = follow
      $0.acceptsBatches = true
      if let tail { $0.tail = UInt32(clamping: tail) }
      if let since { $0.since = since.wire }
      if let until { $0.until = until.wire }
    }
  }
}
