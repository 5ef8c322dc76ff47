import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Foundation
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// The options and the table that `docker stats` and `compose stats` share.
struct StatsOptions: ParsableArguments {
  @Flag(help: "Print one sample and exit.") var noStream = false
  @Option(help: "table, json, or a template such as '{{.Name}} {{.MemUsage}}'.") var format = "table"
  // Accepted for compatibility, and ignored: ids are never shortened.
  @Flag(help: .hidden) var noTrunc = false

  private static let titles = [
    "ID": "CONTAINER ID", "CPUPerc": "CPU %", "MemUsage": "MEM USAGE / LIMIT", "MemPerc": "MEM %", "NetIO": "NET I/O",
    "BlockIO": "BLOCK I/O",
  ]

  func show(
    _ client: WarrenClient, _ options: ClientSettings, of isShown: (ProjectContainer) -> Bool
  ) async throws {
    let fields = ["ID", "Name", "CPUPerc", "MemUsage", "MemPerc", "NetIO", "BlockIO", "PIDs"].map { "{{.\($0)}}" }
    let template = ["table": "table " + fields.joined(separator: "\t"), "json": "{{json .}}"][format] ?? format
    var meter = UsageMeter()
    // A rate needs two samples.
    meter.add(try await client.usage(options.callOptions).usage)
    try await Task.sleep(for: .seconds(1))
    try await LiveOutput(repeats: !noStream).poll {
      let index = try await ContainerIndex(client, options)
      meter.add(try await client.usage(options.callOptions).usage)
      let usage = Dictionary(meter.rows(by: .task).map { ($0.taskID, $0) }) { $1 }
      let records = index.containers.filter(isShown).compactMap { container in
        usage[container.task.id.rawValue].map { Self.record($0, name: container.name, index.nodes) }
      }
      return try RecordFormat.render(records, template: template, titles: Self.titles)
    }
  }

  private static func record(_ usage: Warren_V1_Usage, name: String, _ nodes: [ClusterNode]) -> Google_Protobuf_Struct {
    let machine = nodes.first { $0.id.rawValue == usage.nodeID }?.description.resources.memoryBytes ?? 0
    let limit = usage.memoryLimitBytes > 0 ? usage.memoryLimitBytes : machine
    let pair = { (first: Int64, second: Int64) in "\(ByteCount.text(first)) / \(ByteCount.text(second))" }
    return Google_Protobuf_Struct(texts: [
      "ID": usage.taskID, "Container": usage.taskID, "Name": name,
      "CPUPerc": String(format: "%.2f%%", usage.cpuPercent),
      "MemUsage": pair(usage.memoryWithoutCache, limit),
      "MemPerc": String(format: "%.2f%%", 100 * Double(usage.memoryWithoutCache) / Double(max(limit, 1))),
      "NetIO": pair(usage.networkReceivedBytes, usage.networkSentBytes),
      "BlockIO": pair(usage.diskReadBytes, usage.diskWrittenBytes), "PIDs": "\(usage.processes)",
    ])
  }
}
