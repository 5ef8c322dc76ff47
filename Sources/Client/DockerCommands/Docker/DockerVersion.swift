import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import ProgramSupport
import SwiftProtobuf
import WarrenAPI

struct DockerVersion: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "version", abstract: "Show the version of Docker that Warren is compared with.",
    discussion: example("warren docker version --format '{{.Server.Version}}'"))

  /// The versions of Docker that test/comparison compares Warren with.
  static let engine = "28.5.2"
  static let api = "1.51"
  static let compose = "5.5.1"

  @Option(name: .shortAndLong, help: "json, or a template such as '{{.Server.Version}}'.") var format: String?
  /// Set when the command line was `docker --version`.
  @Flag(help: .private) var oneLine = false

  func run() async throws {
    if oneLine { return Terminal.line("Docker version \(Self.engine), build warren-\(WarrenVersion.current)") }
    let options = ClientSettings()
    // Contact the cluster, because scripts ask for the server's version to learn whether it is running.
    let machine = try await options.withClient { try await $0.clusterNodes(options.callOptions) }.imageNode()
      .description
    let sides = [("Client", WarrenVersion.current), ("Server", machine.warrenVersion)]
    var record = Google_Protobuf_Struct()
    var lines: [String] = []
    for (side, warren) in sides {
      let texts = ["Version": Self.engine, "ApiVersion": Self.api, "Os": machine.os, "Arch": machine.architecture]
      record[side] = .init(texts: texts)
      lines += ["\(side): Warren \(warren)", " Version:      \(Self.engine)", " API version:  \(Self.api)"]
    }
    guard let format else { return lines.forEach(Terminal.safeLine) }
    Terminal.write(try RecordFormat.render([record], template: format == "json" ? "{{json .}}" : format))
  }
}
