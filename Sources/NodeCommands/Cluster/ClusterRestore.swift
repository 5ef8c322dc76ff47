import ArgumentParser
import CommandKit
import NodeDaemon

struct ClusterRestore: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restore", abstract: "Restore a backup, with this machine as the only manager.",
    discussion: example(
      "warren cluster restore /backup/warren-2026-03-01", "age -d backup.age | warren cluster restore - --manager-only",
      note:
        "Use it when all managers are lost; if one is left, use 'warren cluster recover'. It creates the data directory; then run "
        + "'warren start --detach'. Workers and tokens stay valid. Former managers are refused when they return."))

  @Argument(help: "A file that 'warren cluster backup' wrote, or - for standard input.", completion: .file()) var file: String
  @Flag(help: "Restore although former managers can be reached. They must not run Warren any more.") var force = false
  @OptionGroup var options: DaemonOptions

  func run() async throws { try await ClusterRestoration(file: file, force: force, options: options.invocation).run() }
}
