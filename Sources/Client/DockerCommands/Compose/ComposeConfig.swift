import ArgumentParser
import ClusterModel
import CommandKit
import Deploying
import Foundation
import Manifests
import SwiftProtobuf
import WarrenAPI

struct ComposeConfig: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "config", abstract: "Check the Compose files, and print them as one.",
    discussion: example(
      "warren compose config", "warren compose config --services",
      note: "It needs no cluster."))

  enum Format: String, Choice { case yaml, json }

  @Argument(help: ArgumentHelp("Only these services and their dependencies.", valueName: "services"))
  var keys: [String] = []
  @Option(help: "How to print (default: yaml).") var format: Format?
  @Option(name: .shortAndLong, help: ArgumentHelp("Write to this file.", valueName: "file"), transform: PathText.parse)
  var output: String?
  @Flag(name: .shortAndLong, help: "Only check.") var quiet = false
  @Flag(help: "Print the names of the services.") var services = false
  @Flag(help: "Print the names of the images.") var images = false
  @Flag(help: "Print the names of the volumes.") var volumes = false
  @Flag(help: "Print the names of the networks.") var networks = false
  @Flag(help: "Print the names of the profiles.") var profiles = false
  @Flag(help: "Print the variables that the files mention, with their defaults.") var variables = false
  @Flag(help: "Print the variables that the files are read with.") var environment = false
  @Flag(help: "Leave variables as they are written, and check only the files' structure.") var noInterpolate = false
  @Flag(help: .private) var asDocker = false
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let text = try render(ProjectFiles(common, naming: keys))
    if quiet { return }
    guard let output else { return Terminal.write(text) }
    // Create the file with mode 0600, because it holds the values of the variables.
    umask(0o077)
    do { try text.write(toFile: output, atomically: false, encoding: .utf8) } catch {
      throw WarrenError(.failedPrecondition, "cannot write \(output); check its directory and permissions")
    }
  }

  private func render(_ files: ProjectFiles) throws -> String {
    let project = files.project
    let chosen = try project.keys(keys, withDependencies: true)
    if services { return Self.lines(chosen) }
    if profiles { return Self.lines(Set(project.outline?.services.flatMap(\.profiles) ?? [])) }
    if environment { return Self.lines(try files.variables().map { "\($0.key)=\($0.value)" }) }
    if variables { return try render(files.mentionedVariables()) }
    if noInterpolate, !images, !volumes, !networks {
      return try render(json: files.json(of: chosen, keepingVariables: true))
    }
    let declared = try files.declared()
    DeployRequest.print(declared.warnings + declared.unsupported, as: "warning: ")
    if volumes || networks { return Self.lines(declared.resourceKeys[volumes ? .volume : .network] ?? []) }
    if images {
      return Self.lines(declared.services.filter { chosen.contains(project.key($0.spec.name)) }.map(\.image))
    }
    let merged = try files.json(of: chosen)
    return try render(json: asDocker ? try LongForms(project, declared).json(from: merged) : merged)
  }

  private func render(_ mentions: [VariableMention]) throws -> String {
    guard format != nil else {
      let rows = mentions.map { [$0.name, "\($0.isRequired)", $0.defaultValue, $0.alternateValue] }
      return TextTable.render(header: ["NAME", "REQUIRED", "DEFAULT VALUE", "ALTERNATE VALUE"], rows: rows)
    }
    var all = Google_Protobuf_Struct()
    for mention in mentions {
      all[mention.name] = .init(fields: [
        "Name": .init(mention.name), "Required": .init(mention.isRequired),
        "DefaultValue": .init(mention.defaultValue), "PresenceValue": .init(mention.alternateValue),
      ])
    }
    return try render(json: Output.json(all))
  }

  private func render(json: String) throws -> String {
    let json = SafeText.escaped(json)
    return format == .json ? PrettyJSON.format(json) + "\n" : try Output.yaml(json)
  }

  private static func lines(_ names: some Sequence<String>) -> String {
    names.sorted().map { TextTable.singleLine($0) + "\n" }.joined()
  }
}
