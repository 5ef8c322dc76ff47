import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct BackupUpdate: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "update", abstract: "Change a destination's settings or credentials.",
    discussion: example(
      "warren backup update nightly --max-freeze 30s", "warren backup update nightly --env-file new-keys.env",
      note: "What is not given stays as it is. --password-file does not change the repository's password."))

  @Argument(help: "The destination.") var name: String
  @OptionGroup var credentials: RepositoryOptions
  @OptionGroup var settings: DestinationOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if credentials.isEmpty, settings.request == .init() { throw ValidationError("nothing to change; give an option") }
  }

  func run() async throws {
    var request = settings.request
    request.name = name
    request.update = true
    if !credentials.isEmpty { request.access = try credentials.given().wire }
    let answer = try await options.withClient { try await $0.put(request, options.streamOptions) }
    try format.print(answer, id: name, text: "✓ Backup destination updated: \(name)\n\(answer.summary)")
    Terminal.notes(answer.notes)
  }
}
