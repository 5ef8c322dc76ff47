import ArgumentParser
import Foundation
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
    reader.profiles = profile
    reader.environmentFiles = envFile.isEmpty ? Self.filesInEnvironment : envFile
    return reader
  }

  /// https://docs.docker.com/compose/how-tos/environment-variables/envvars/#compose_env_files
  private static var filesInEnvironment: [String] {
    let environment = ProcessInfo.processInfo.environment
    let files = environment["COMPOSE_ENV_FILES"]?.split(separator: ",").map(String.init) ?? []
    let isDisabled = ["1", "t", "true"].contains(environment["COMPOSE_DISABLE_ENV_FILE"]?.lowercased())
    return files.isEmpty && isDisabled ? ["/dev/null"] : files
  }
}
