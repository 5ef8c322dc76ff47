import ArgumentParser
import ClusterModel
import CommandKit
import Deploying
import Foundation
import Manifests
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
  @Option(help: "How to print.") var format = Format.yaml
  @Option(name: .shortAndLong, help: ArgumentHelp("Write to this file.", valueName: "file"), transform: PathText.parse)
  var output: String?
  @Flag(name: .shortAndLong, help: "Only check.") var quiet = false
  @Flag(help: "Print the names of the services.") var services = false
  @Flag(help: "Print the names of the images.") var images = false
  @Flag(help: "Print the names of the volumes.") var volumes = false
  @Flag(help: "Print the names of the networks.") var networks = false
  @Flag(help: "Print the names of the profiles.") var profiles = false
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
    let declared = try files.declared()
    DeployRequest.print(declared.warnings + declared.unsupported, as: "warning: ")
    if volumes || networks { return Self.lines(declared.resourceKeys[volumes ? .volume : .network] ?? []) }
    if images {
      return Self.lines(declared.services.filter { chosen.contains(project.key($0.spec.name)) }.map(\.image))
    }
    let merged = try files.json(of: chosen)
    let json = SafeText.escaped(asDocker ? try LongForms(project, declared).json(from: merged) : merged)
    return format == .json ? PrettyJSON.format(json) + "\n" : try Output.yaml(json)
  }

  private static func lines(_ names: some Sequence<String>) -> String {
    names.sorted().map { TextTable.singleLine($0) + "\n" }.joined()
  }
}
