import ArgumentParser
import ClientKit
import CommandKit
import ProgramSupport
import SwiftProtobuf
import WarrenAPI

struct VersionCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "version", abstract: "Show the version of this program, and with --server the cluster's.",
    discussion: example("warren version", "warren version --server -o json"))

  @Flag(help: "Ask the cluster for its version, too.")
  var server = false

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    var fields = ["client": WarrenVersion.current]
    if server {
      let settings = options.settings.acceptingOldManagers
      fields["server"] = try await settings.call { try await $0.getClusterInfo(.init(), options: $1) }.version
    }
    let text = "warren \(WarrenVersion.current)\n" + (fields["server"].map { "server \($0)\n" } ?? "")
    Terminal.write(try Output.render(Google_Protobuf_Struct(texts: fields), text: text, format: format.output))
  }
}
