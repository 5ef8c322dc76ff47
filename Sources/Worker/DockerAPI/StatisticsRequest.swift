import ClusterModel
import DockerObjects
import Foundation

/// `GET /containers/{id}/stats`: https://docs.docker.com/reference/api/engine/version/v1.44/#tag/Container
struct StatisticsRequest: Sendable {
  static let interval = Duration.seconds(1)

  let task: ClusterTask
  let isStream: Bool
  /// Whether to answer at once. Otherwise a non-streaming answer waits for a second sample, which the client needs to
  /// compute CPU usage.
  let isOneShot: Bool
  private let id: String
  private let name: String
  private let cores: Int64
  private let machineBytes: Int64

  init(_ parameters: [String: String], for task: ClusterTask, in documents: DockerDocuments) {
    self.task = task
    isStream = parameters.flag("stream") ?? true
    isOneShot = parameters.flag("one-shot") == true
    id = documents.id(of: task)
    name = documents.name(of: task)
    let machine = task.nodeID.flatMap(documents.catalog.node)?.description.resources
    cores = max(1, (machine?.nanoCPUs ?? 0) / 1_000_000_000)
    machineBytes = machine?.memoryBytes ?? 0
  }

  /// - Parameter usage: nil if the container is not running. Its usage is then reported as zero.
  func document(_ usage: ResourceUsage?, after earlier: ResourceUsage?) -> [String: Any] {
    let now = usage ?? ResourceUsage()
    let disk = [("read", now.diskReadBytes), ("write", now.diskWrittenBytes)].map { operation, bytes -> [String: Any] in
      ["major": 0, "minor": 0, "op": operation, "value": bytes]
    }
    // Clients subtract one of these two counters from the usage. They are those of cgroup v2 and v1.
    let cache = ["inactive_file": now.inactiveFileBytes, "total_inactive_file": now.inactiveFileBytes]
    let limit = now.memoryLimitBytes > 0 ? now.memoryLimitBytes : machineBytes
    let memory: [String: Any] = ["usage": now.memoryBytes, "limit": limit, "stats": cache]
    return [
      "id": id, "name": "/" + name, "read": now.at.rfc3339Nano, "preread": (earlier?.at ?? .epoch).rfc3339Nano,
      "cpu_stats": cpu(now), "precpu_stats": cpu(earlier ?? ResourceUsage()), "memory_stats": memory,
      "pids_stats": ["current": now.processes],
      "networks": ["eth0": ["rx_bytes": now.networkReceivedBytes, "tx_bytes": now.networkSentBytes]],
      "blkio_stats": ["io_service_bytes_recursive": disk],
    ]
  }

  /// Clients divide the growth of `total_usage` by the growth of `system_cpu_usage`, which is the time of all cores.
  /// Some then multiply by `online_cpus`, and some do not.
  private func cpu(_ usage: ResourceUsage) -> [String: Any] {
    var cpu: [String: Any] = ["cpu_usage": ["total_usage": Int64(usage.cpuSeconds * 1e9)]]
    if usage.at == .epoch { return cpu }
    // Counting from 1970 would overflow on a machine with many cores. The manager's clock may be ahead of this node's.
    let origin = min(task.meta.createdAt, task.status.since)
    cpu["system_cpu_usage"] =
      UInt64(clamping: usage.at.nanosecondsSinceEpoch - origin.nanosecondsSinceEpoch) &* UInt64(cores)
    cpu["online_cpus"] = cores
    return cpu
  }
}
