import ClusterModel

/// The usage of a node's tasks, in Prometheus's text format.
enum TaskMetrics {
  static func render(_ usage: [ResourceUsage]) -> String {
    let tasks = usage.compactMap { usage in
      usage.owner.map { owner in
        // Include the task's id in the labels, because two tasks share a slot during an update.
        let labels = [
          ("stack", owner.stack), ("service", owner.service), ("slot", "\(owner.slot)"), ("task", owner.task.rawValue),
        ]
        return (labels: PrometheusText.labels(labels), usage: usage)
      }
    }.sorted(on: \.labels)
    func family(_ suffix: String, _ value: (ResourceUsage) -> Double?) -> String {
      let name = "warren_task_\(suffix)"
      let lines = tasks.compactMap { task in value(task.usage).map { PrometheusText.line(name, task.labels, $0) } }
      return lines.isEmpty ? "" : "# TYPE \(name) \(name.hasSuffix("_total") ? "counter" : "gauge")\n" + lines.joined()
    }
    return [
      family("cpu_seconds_total") { $0.cpuSeconds },
      family("memory_bytes") { Double($0.memoryBytes) },
      family("memory_limit_bytes") { $0.memoryLimitBytes > 0 ? Double($0.memoryLimitBytes) : nil },
      family("network_received_bytes_total") { Double($0.networkReceivedBytes) },
      family("network_sent_bytes_total") { Double($0.networkSentBytes) },
      family("disk_read_bytes_total") { Double($0.diskReadBytes) },
      family("disk_written_bytes_total") { Double($0.diskWrittenBytes) },
      family("processes") { Double($0.processes) },
    ].joined()
  }
}
