import ArgumentParser
import Manifests

/// The arguments that select the Compose files and name their stack.
struct StackFiles: ParsableArguments {
  @Argument(help: "Name of the stack (default: COMPOSE_PROJECT_NAME, the file's name key, or its directory's name).")
  var name: String?
  @Option(
    name: [.customShort("c"), .customLong("compose-file"), .customShort("f"), .customLong("file")],
    help: ArgumentHelp(
      "Compose file, or - for standard input; later ones override earlier ones (default: compose.yaml).",
      valueName: "file"),
    completion: .file(extensions: ["yaml", "yml"]), transform: PathText.parse)
  var files: [String] = []

  func sources(_ reader: DocumentReader) throws -> [DocumentSource] {
    try ApplyFiles.read(files.isEmpty ? try reader.defaultComposeFiles() : files)
  }
}
