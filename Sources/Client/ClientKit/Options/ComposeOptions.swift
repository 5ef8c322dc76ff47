import ArgumentParser
package import Manifests

/// The options that affect how a Compose file is read.
package struct ComposeOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Take a Compose file's variables from this file instead of .env (repeatable).", valueName: "file"),
    completion: .file())
  var envFile: [String] = []
  @Option(
    help: ArgumentHelp(
      "Include the services of this Compose profile (repeatable; also COMPOSE_PROFILES).", valueName: "name"))
  var profile: [String] = []

  package init() {}

  package var reader: DocumentReader {
    var reader = DocumentReader.system
    (reader.environmentFiles, reader.profiles) = (envFile, profile)
    return reader
  }
}
