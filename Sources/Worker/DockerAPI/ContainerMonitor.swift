package import ClusterModel
import HummingbirdCore
import NIOCore

/// The logs and statistics of a node's containers.
package struct ContainerMonitor: Sendable {
  package typealias Logs = @Sendable (TaskID, LogQuery) -> AsyncThrowingStream<[LogLine], any Error>
  /// Returns a container's resource usage; nil if the container has ended.
  package typealias Usage = @Sendable (TaskID) async -> ResourceUsage?

  private let logs: Logs
  private let usage: Usage

  package init(logs: @escaping Logs, usage: @escaping Usage) {
    self.logs = logs
    self.usage = usage
  }

  func body(of request: LogRequest, for task: TaskID) -> ResponseBody {
    ResponseBody { writer in
      for try await lines in logs(task, request.query) {
        let wanted = lines.prefix { line in request.until.map { line.at <= $0 } ?? true }
        let frames = wanted.flatMap(request.frame)
        if !frames.isEmpty { try await writer.write(ByteBuffer(bytes: frames)) }
        if wanted.count < lines.count { break }
      }
      try await writer.finish(nil)
    }
  }

  /// The statistics of a container. A streamed response ends when the container does.
  func body(of request: StatisticsRequest) -> ResponseBody {
    ResponseBody { writer in
      var earlier: ResourceUsage?
      while true {
        let current = await usage(request.task.id)
        let isLast = current == nil || !request.isStream && (request.isOneShot || earlier != nil)
        if request.isStream || isLast {
          let document = request.document(current, after: earlier)
          try await writer.write(ByteBuffer(string: DockerServer.json(document)))
        }
        if isLast { return try await writer.finish(nil) }
        earlier = current
        try await Task.sleep(for: StatisticsRequest.interval)
      }
    }
  }
}
