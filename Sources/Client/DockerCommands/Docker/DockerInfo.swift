import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import SwiftProtobuf

struct DockerInfo: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "info", abstract: "Show this machine's node, as Docker shows its daemon.",
    discussion: example("warren docker info --format '{{.Architecture}}'"))

  @Option(name: .shortAndLong, help: "json, or a template such as '{{.NCPU}}'.") var format: String?

  func run() async throws {
    try await ContainerIndex.connected { index in
      let machine = try index.nodes.imageNode().description
      let running = index.containers.count { $0.state == .running }
      let architecture = ["amd64": "x86_64", "arm64": "aarch64"][machine.architecture] ?? machine.architecture
      let rows: [(field: String, title: String, value: Google_Protobuf_Value)] = [
        ("Containers", "Containers", .init(index.containers.count)), ("ContainersRunning", " Running", .init(running)),
        ("ServerVersion", "Server Version", .init(DockerVersion.engine)), ("Driver", "Storage Driver", "overlayfs"),
        ("KernelVersion", "Kernel Version", .init(machine.kernel)),
        ("OperatingSystem", "Operating System", .init("Warren \(machine.warrenVersion)")),
        ("OSType", "OSType", .init(machine.os)), ("Architecture", "Architecture", .init(architecture)),
        ("NCPU", "CPUs", .init(max(1, machine.resources.nanoCPUs / 1_000_000_000))),
        ("MemTotal", "Total Memory", .init(machine.resources.memoryBytes)), ("Name", "Name", .init(machine.hostname)),
        ("DockerRootDir", "Docker Root Dir", .init(machine.dataDirectory)),
      ]
      var record = Google_Protobuf_Struct(fields: Dictionary(rows.map { ($0.field, $0.value) }) { $1 })
      // Ask the leader only if the output may show its answer.
      if format?.contains(/Swarm|json$|\.\s*-?\}\}/) == true {
        record["Swarm"] = .init(structValue: try await SwarmCluster(index.client, index.options).info())
      }
      let lines = rows.map { " \($0.title): {{.\($0.field)}}" }
      let text = (["Server:"] + lines + [" Swarm: active"]).joined(separator: "\n")
      Terminal.write(try RecordFormat.render([record], template: format == "json" ? "{{json .}}" : format ?? text))
    }
  }
}
