import ClusterModel
import Foundation

/// `GET /containers/{id}/stats`: https://docs.docker.com/reference/api/engine/version/v1.44/#tag/Container
struct StatisticsRequest: Sendable {
  static let interval = Duration.seconds(1)

  let isStream: Bool
  /// Whether to answer at once. Otherwise a non-streaming answer waits for a second sample, which the client needs to
  /// compute CPU usage.
  let isOneShot: Bool

  init(_ parameters: [String: String]) {
    isStream = parameters.flag("stream") ?? true
    isOneShot = parameters.flag("one-shot") == true
  }

  /// - Parameter usage: nil if the container is not running. Its usage is then reported as zero.
  static func document(
    of task: ClusterTask, named name: String, _ usage: ResourceUsage?, after earlier: ResourceUsage?,
    on node: ClusterNode?
  ) -> [String: Any] {
    let now = usage ?? ResourceUsage()
    let limit = now.memoryLimitBytes > 0 ? now.memoryLimitBytes : node?.description.resources.memoryBytes ?? 0
    let disk = [("read", now.diskReadBytes), ("write", now.diskWrittenBytes)].map { operation, bytes -> [String: Any] in
      ["major": 0, "minor": 0, "op": operation, "value": bytes]
    }
    return [
      "id": task.id.rawValue, "name": "/" + name, "read": now.at.rfc3339Nano,
      "preread": (earlier?.at ?? .epoch).rfc3339Nano, "cpu_stats": cpu(now), "precpu_stats": cpu(earlier ?? .init()),
      "memory_stats": ["usage": now.memoryBytes, "limit": limit], "pids_stats": ["current": now.processes],
      "networks": ["eth0": ["rx_bytes": now.networkReceivedBytes, "tx_bytes": now.networkSentBytes]],
      "blkio_stats": ["io_service_bytes_recursive": disk],
    ]
  }

  /// The CPU statistics. Clients divide the growth of `total_usage` by the growth of `system_cpu_usage`, and multiply
  /// the result by `online_cpus`. Reporting the wall clock and one CPU makes the result a fraction of one core, as with
  /// Docker.
  private static func cpu(_ usage: ResourceUsage) -> [String: Any] {
    [
      "cpu_usage": ["total_usage": Int64(usage.cpuSeconds * 1e9)], "system_cpu_usage": usage.at.nanosecondsSinceEpoch,
      "online_cpus": 1,
    ]
  }
}
