import ArgumentParser
import Manifests

/// Determines a stack's name from the command line, with the same defaults as `stack deploy`.
struct StackLookup: ParsableArguments {
  static let nameHelp = "Name of the stack (default: the one that 'stack deploy' would use here)."

  @Option(
    name: [.customShort("c"), .long],
    help: ArgumentHelp("Take the name from this Compose file (repeatable).", valueName: "file"),
    completion: .file(extensions: ["yaml", "yml"]), transform: PathText.parse)
  var composeFile: [String] = []
  @Option(help: ArgumentHelp("Use this file instead of .env (repeatable).", valueName: "file"), completion: .file())
  var envFile: [String] = []

  func name() throws -> String {
    var reader = DocumentReader.system
    reader.environmentFiles = envFile
    let files = composeFile.isEmpty ? try reader.defaultComposeFiles(hint: "name the stack") : composeFile
    return try reader.outline(nil, from: ApplyFiles.read(files)).name
  }
}
