import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct BackupAdd: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "add", abstract: "Back up all volumes and the cluster's state to a repository every night.",
    discussion: example(
      "warren backup add nightly s3:https://s3.example.com/bucket --password-file password.txt --env-file s3.env",
      "warren backup add nas sftp:me@nas:/backups --password-file password.txt --ssh-key key --known-hosts hosts",
      note: "Every node needs restic. The repository is created if it does not exist."))

  @Argument(help: "A name for the destination.") var name: String
  @Argument(help: "A directory that all nodes share, sftp:USER@HOST:/PATH, s3:https://HOST/BUCKET or rest:URL.")
  var repository: String
  @OptionGroup var credentials: RepositoryOptions
  @OptionGroup var settings: DestinationOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    var request = settings.request
    request.name = name
    request.access = try credentials.access(to: repository).wire
    let answer = try await options.withClient { try await $0.put(request, options.streamOptions) }
    let text = """
      ✓ Backup destination added: \(name)
      \(answer.summary)
      Keep the password and the repository's keys outside this cluster. Without them no backup can be restored.
      To make the first backup now: warren backup run

      """
    try format.print(answer, id: name, text: text)
    Terminal.notes(answer.notes)
  }
}
