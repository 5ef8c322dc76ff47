import ArgumentParser
import ClientKit
import Manifests

/// The options that every verb of `warren compose` takes.
struct ProjectOptions: ParsableArguments {
  @Option(
    help: "Compose file, or - for standard input (repeatable; also -f and COMPOSE_FILE).",
    completion: .file(extensions: ["yaml", "yml"]), transform: PathText.parse)
  var file: [String] = []
  @Option(help: ArgumentHelp("Name of the project (also -p and COMPOSE_PROJECT_NAME).", valueName: "name"))
  var projectName = ""
  @Option(
    help: ArgumentHelp("Base of relative paths (default: the first file's directory).", valueName: "path"),
    completion: .directory, transform: PathText.parse)
  var projectDirectory: String?
  @OptionGroup var compose: ComposeOptions

  // `GlobalOptions` is not used here, because its `--timeout` clashes with Compose's option of that name.
  @Option(help: ArgumentHelp("Unix socket of the daemon (also WARREN_SOCKET).", valueName: "path")) var socket: String?
  @Option(help: ArgumentHelp("API address of a manager (also WARREN_MANAGER).", valueName: "host:port"))
  var manager: String?
  @Option(help: ArgumentHelp("Imported context (also WARREN_CONTEXT).", valueName: "name")) var context: String?

  // Accepted for compatibility, and ignored: these options only choose how Compose draws its progress.
  @Option(help: .hidden) var ansi: String?
  @Option(help: .hidden) var progress: String?
  @Flag(help: .hidden) var noAnsi = false

  func settings() throws -> ClientSettings {
    let settings = ClientSettings(socket: socket, manager: manager, context: context)
    try settings.validateFlags()
    return settings
  }
}
