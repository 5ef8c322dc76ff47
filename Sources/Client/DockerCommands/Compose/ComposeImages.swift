import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct ComposeImages: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "images", abstract: "List the images of the containers.",
    discussion: example("warren compose images", "warren compose images -q web"))

  @Argument(help: "Services, as the Compose file names them (default: all).") var services: [String] = []
  @Option(help: "How to print.") var format = RecordFormat.Plain.table
  @Flag(name: .shortAndLong, help: "Print digests only.") var quiet = false
  @OptionGroup(title: "Project") var common: ProjectOptions

  private struct Row {
    let container: String
    let repository: String
    let tag: String
    let digest: String
    let size: Int64

    init(_ container: ProjectContainer, _ inventory: ImageInventory) {
      let task = container.task
      let reference = task.spec.container.image
      let name = reference.prefix { $0 != "@" }
      let tagged = name.wholeMatch(of: /(.*):([^\/:]*)/)
      let copy = inventory.copies(of: reference).first { $0.nodeID == task.nodeID?.rawValue }
      // Prefer the task's digest: after a pull, the tag may point to a different image from the one the container runs.
      let digest = task.status.imageDigest.isEmpty ? copy?.digest ?? "" : task.status.imageDigest
      self.container = container.name
      self.digest = digest
      repository = String(tagged?.1 ?? name)
      tag = String(tagged?.2 ?? (reference.contains("@") ? "<none>" : "latest"))
      size = inventory.images.first { $0.digest == digest }?.sizeBytes ?? 0
    }

    var id: String { String(digest.trimmingPrefix("sha256:")) }
    var cells: [String] { [container, repository, tag, String(id.prefix(12)), size > 0 ? ByteCount.text(size) : "-"] }

    var record: Google_Protobuf_Struct {
      var record = Google_Protobuf_Struct(texts: [
        "ID": digest, "ContainerName": container, "Repository": repository, "Tag": tag,
      ])
      record["Size"] = .init(numberValue: Double(size))
      return record
    }
  }

  func run() async throws {
    let project = try Project(common, naming: services)
    let rows = try await project.options.withClient { client in
      let nodes = try await client.clusterNodes(project.options.callOptions)
      let inventory = await ImageInventory(of: nodes, client)
      let deployed = try await project.deployed(services, withOrphans: true, client)
      return try await project.containers(of: deployed, client).map { Row($0, inventory) }
    }
    if quiet {
      for id in Set(rows.map(\.id)).sorted() where !id.isEmpty { Terminal.line(id) }
    } else if format == .json {
      Terminal.line(try Output.array(rows.map(\.record)))
    } else {
      let header = ["CONTAINER", "REPOSITORY", "TAG", "IMAGE ID", "SIZE"]
      Terminal.write(TextTable.render(header: header, rows: rows.map(\.cells)))
    }
  }
}
