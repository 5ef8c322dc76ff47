import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import GRPCCore
import Manifests
import WarrenAPI
import WarrenProto

struct ApplyCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "apply", abstract: "Create or update services from files.",
    discussion: example(
      "warren apply -f web.yaml", "warren apply -f services/ --dry-run",
      "warren apply -f compose.yaml --ignore-unsupported",
      note:
        "A document is one service, with the options of 'service create' as its keys, or a Compose file. Omitted keys get their "
        + "defaults. All files are one transaction, and other services are not touched."))

  @Option(
    name: [.customShort("f"), .customLong("file")],
    help: ArgumentHelp(
      "File with one or more services, a directory with such files (.yaml, .yml, .json), or - for standard input.",
      valueName: "file"),
    completion: .file(extensions: ["yaml", "yml", "json"]), transform: PathText.parse)
  var files: [String]
  @OptionGroup var compose: ComposeOptions
  @OptionGroup var deploying: DeployOptions
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let set = try compose.reader.read(try ApplyFiles.read(files))
    try await DeployRun.run(deploying.request(for: set), waits: !waiting.detach, options.settings, format)
  }
}
