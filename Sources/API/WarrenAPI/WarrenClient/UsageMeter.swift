package import ClusterModel
package import GRPCCore
package import WarrenProto

/// Computes CPU rates from successive usage samples, and totals the tasks' usage by service or node.
package struct UsageMeter {
  package enum Grouping: String, CaseIterable, Sendable { case service, task, node }

  /// The latest sample.
  private var rows: [Warren_V1_Usage] = []

  package init() {}

  /// Adds a sample, and computes CPU rates by comparing it with the previous sample. A new container has no rate yet.
  package mutating func add(_ sample: [Warren_V1_Usage]) {
    let previous = Dictionary(rows.map { ([$0.nodeID, $0.containerID], $0) }) { first, _ in first }
    rows = sample.map { row in
      guard let old = previous[[row.nodeID, row.containerID]] else { return row }
      let elapsed =
        Double(row.at.seconds) - Double(old.at.seconds) + (Double(row.at.nanos) - Double(old.at.nanos)) / 1e9
      var row = row
      if elapsed > 0, row.cpuSeconds >= old.cpuSeconds {
        row.cpuPercent = (row.cpuSeconds - old.cpuSeconds) / elapsed * 100
      }
      return row
    }
  }

  /// - Parameter services: the services whose tasks are counted. If nil, a node's row shows the CPU and memory usage of
  ///   the whole machine.
  package func rows(by grouping: Grouping, of services: Set<String>? = nil) -> [Warren_V1_Usage] {
    let tasks = rows.filter { !$0.taskID.isEmpty && services?.contains($0.service) != false }
    switch grouping {
    case .task:
      return tasks.sorted { ($0.service, $0.slot, $0.nodeID, $0.taskID) < ($1.service, $1.slot, $1.nodeID, $1.taskID) }
        .map { task in
          var task = task
          (task.name, task.tasks) = ("\(task.service).\(task.slot > 0 ? "\(task.slot)" : task.nodeID)", 1)
          return task
        }
    case .service:
      return Dictionary(grouping: tasks, by: \.service).sorted(on: \.key).map { service, tasks in
        var sum = Self.sum(tasks)
        (sum.name, sum.service, sum.stack) = (service, service, tasks.first?.stack ?? "")
        return sum
      }
    case .node:
      let byNode = Dictionary(grouping: tasks, by: \.nodeID)
      let machines = rows.filter { $0.taskID.isEmpty && (services == nil || byNode[$0.nodeID] != nil) }
      return machines.sorted(on: \.nodeID).map { machine in
        var sum = Self.sum(byNode[machine.nodeID] ?? [])
        (sum.name, sum.nodeID) = (machine.nodeID, machine.nodeID)
        guard services == nil else { return sum }
        (sum.cpuSeconds, sum.memoryBytes, sum.memoryLimitBytes) = (
          machine.cpuSeconds, machine.memoryBytes, machine.memoryLimitBytes
        )
        sum.cacheBytes = machine.cacheBytes
        if machine.hasCpuPercent { sum.cpuPercent = machine.cpuPercent } else { sum.clearCpuPercent() }
        return sum
      }
    }
  }

  private static func sum(_ tasks: [Warren_V1_Usage]) -> Warren_V1_Usage {
    var sum = Warren_V1_Usage()
    let totals: [WritableKeyPath<Warren_V1_Usage, Int64>] = [
      \.memoryBytes, \.memoryLimitBytes, \.networkReceivedBytes, \.networkSentBytes, \.diskReadBytes,
      \.diskWrittenBytes, \.cacheBytes,
    ]
    for task in tasks {
      for total in totals { sum[keyPath: total] &+= task[keyPath: total] }
      sum.cpuSeconds += task.cpuSeconds
      sum.processes &+= task.processes
      sum.tasks += 1
      if task.hasCpuPercent { sum.cpuPercent += task.cpuPercent }
    }
    if tasks.contains(where: { $0.memoryLimitBytes == 0 }) { sum.memoryLimitBytes = 0 }
    return sum
  }
}

extension WarrenClient {
  package func usage(_ options: CallOptions) async throws -> Warren_V1_ListUsageResponse {
    try await call { try await $0.listUsage(Warren_V1_ListUsageRequest(), options: options) }
  }

  /// - Parameter services: the services to report. If empty, all services and all nodes are reported.
  package func usageHistory(
    since: Timestamp, points: Int, of services: [String], on node: String = "", _ options: CallOptions
  ) async throws -> Warren_V1_ListUsageResponse {
    let request = Warren_V1_ListUsageRequest.with {
      $0.since = since.wire
      $0.points = UInt32(clamping: points)
      $0.services = services
      $0.nodeID = node
    }
    return try await call { try await $0.listUsage(request, options: options) }
  }
}
