import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct DockerSystemDf: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "df", abstract: "Show the disk space that the cluster takes.",
    discussion: example("warren docker system df", note: "'warren df' has the same figures by node, and further ones."))

  private static let types: KeyValuePairs<String, DiskItem.Kind> = [
    "Images": .image, "Containers": .container, "Local Volumes": .volume,
  ]

  @Flag(name: .shortAndLong, help: "Also list each image, container and volume.") var verbose = false
  @Option(help: "table, json, or a template such as '{{.Type}} {{.Size}}'.") var format = "table"

  func run() async throws {
    try await ContainerIndex.connected { index in
      let reports = try await index.client.measureDisks(DiskQuery())
      try MeasurementGaps.report(in: reports)
      let running = Set(index.containers.filter { $0.state != .exited }.map(\.task.id.rawValue))
      let items = reports.flatMap(\.items).map { wire in
        var item = DiskItem(wire: wire)
        guard item.kind == .container else { return item }
        item.isUnused = !running.contains(item.id)
        item.name = index.containers.first { $0.task.id.rawValue == item.id }?.name ?? item.name
        return item
      }
      let groups = Self.types.map { type, kind in (type: type, items: items.filter { $0.kind == kind }) }
      let table = "table {{.Type}}\t{{.TotalCount}}\t{{.Active}}\t{{.Size}}\t{{.Reclaimable}}"
      let template = ["table": table, "": table, "json": "{{json .}}"][format] ?? format
      let totals = groups.map { total($0.type, $0.items) }
      Terminal.write(try RecordFormat.render(totals, template: template, titles: ["TotalCount": "TOTAL"]))
      for (type, items) in groups where verbose {
        let rows = items.map { [$0.name, [$0].sizeText] }
        Terminal.write("\n\(type) space usage:\n\n" + TextTable.render(header: ["NAME", "SIZE"], rows: rows))
      }
    }
  }

  private func total(_ type: String, _ items: [DiskItem]) -> Google_Protobuf_Struct {
    let unused = items.filter(\.isUnused)
    return Google_Protobuf_Struct(texts: [
      "Type": type, "TotalCount": "\(items.count)", "Active": "\(items.count - unused.count)", "Size": items.sizeText,
      "Reclaimable": unused.sizeText,
    ])
  }
}
