import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct DockerVolumeGroup: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "volume", abstract: "Manage volumes.", discussion: example("warren docker volume ls"),
    subcommands: [
      DockerVolumeCreate.self, DockerVolumeLs.self, DockerVolumeInspect.self, DockerVolumeRm.self,
      DockerVolumePrune.self,
    ])
}

struct DockerVolumeCreate: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "create", abstract: "Create a volume, unless it exists.",
    discussion: example("warren docker volume create pgdata"))

  @Argument(help: "Its name.") var volume: String?
  @Option(help: .hidden) var name: String?
  @Option(name: .shortAndLong, help: "Only local is supported.") var driver = "local"
  @Option(name: .shortAndLong, help: ArgumentHelp("What to mount: type, device or o.", valueName: "key=value"))
  var opt: [String] = []
  @Option(help: ArgumentHelp("Label it.", valueName: "key=value"), transform: ServiceLabel.init(parsing:))
  var label: [ServiceLabel] = []

  func run() async throws {
    var request = Warren_V1_CreateVolumeRequest()
    request.name = volume ?? name ?? VolumeID.random().rawValue
    request.driver = driver
    request.labels = label.byKey
    request.options = Dictionary(opt.map(\.keyAndValue)) { $1 }
    request.requestID = newRequestID()
    do {
      _ = try await ClientSettings().call { [request] in try await $0.createVolume(request, options: $1) }
    } catch let error as WarrenError where error.code == .alreadyExists {
      // An existing volume is not an error: install scripts create their volumes on every run.
    }
    Terminal.safeLine(request.name)
  }
}

struct DockerVolumeLs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ls", abstract: "List the volumes.",
    discussion: example("warren docker volume ls -qf name=pgdata"), aliases: ["list"])

  @OptionGroup var list: ListOptions

  func run() async throws {
    try await ContainerIndex.connected { index in
      try list.print(volumes: try await index.client.allVolumes(index.options.callOptions).volumes, in: index)
    }
  }
}

extension ListOptions {
  func print(volumes: [Warren_V1_Volume], in index: ContainerIndex) throws {
    let rows = volumes.sorted(on: \.name).map { volume in
      Row(
        record: .init(fields: [
          "Name": .init(volume.name), "Driver": "local", "Scope": "local", "Labels": .init(texts: volume.composeLabels),
          "Mountpoint": .init(Inspection(index: index).mountpoint(of: volume)),
        ]),
        attributes: [
          "name": [volume.name], "label": volume.composeLabels.labelAttributes, "driver": ["local"],
          "dangling": ["\(volume.services.isEmpty)"],
        ])
    }
    try print(
      rows, filters: ["name", "label", "driver", "dangling"], id: "Name",
      columns: ["Driver": "DRIVER", "Name": "VOLUME NAME"])
  }
}

struct DockerVolumeInspect: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "inspect", abstract: "Show volumes as JSON.",
    discussion: example("warren docker volume inspect pgdata"))

  @Argument(help: "Names.") var names: [String]
  @Option(name: .shortAndLong, help: "json, or a template such as '{{.Mountpoint}}'.") var format: String?

  func run() async throws { try await Inspection.print(names, kinds: [.volume], format: format) }
}

struct DockerVolumeRm: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rm", abstract: "Move volumes that no service uses to the trash.",
    discussion: example("warren docker volume rm pgdata"), aliases: ["remove"])

  @Argument(help: "Names.") var names: [String]
  @Flag(name: .shortAndLong, help: "A volume that does not exist is ignored.") var force = false

  func run() async throws {
    let options = ClientSettings()
    try await options.withClient { client in
      for name in names {
        do {
          _ = try await client.deleteVolume(try await client.volume(name, options.callOptions), options.callOptions)
        } catch  where force && ErrorKind(error) == .notFound {}
        Terminal.safeLine(name)
      }
    }
  }
}
