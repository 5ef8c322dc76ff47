import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct NetworkCreate: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "create", abstract: "Create a network: a set of services that can reach and resolve each other.",
    discussion: example("warren network create frontend", "warren network create backend --internal"))

  @Argument(help: "Name: letters, digits, dots, hyphens and underscores.") var name: String
  @Flag(
    name: .customLong("internal"),
    help: "Give its services no way out of the cluster, unless another of their networks does.")
  var isInternal = false
  @Option(
    name: .shortAndLong, help: ArgumentHelp("Label it.", valueName: "key=value"), transform: ServiceLabel.init(parsing:)
  )
  var label: [ServiceLabel] = []
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try ClusterNetwork.validate(name: name)
    let request = Warren_V1_CreateNetworkRequest.with {
      $0.name = name
      $0.internal = isInternal
      $0.requestID = newRequestID()
      $0.labels = label.byKey
    }
    let network = try await options.call { try await $0.createNetwork(request, options: $1) }.network
    try format.print(network, id: network.id, text: "✓ Network created: \(network.name)\n  ID: \(network.id)\n")
  }
}
