import ArgumentParser
import ClusterModel
import CommandKit
import NodeDaemon
import WarrenAPI

struct ClusterRestore: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restore", abstract: "Restore a backup, with this machine as the only manager.",
    discussion: example(
      "warren cluster restore /backup/warren-2026-03-01", "age -d backup.age | warren cluster restore - --manager-only",
      "warren cluster restore --from s3:https://s3.example.com/backups --password-file password --env-file keys",
      note:
        "Use it when all managers are lost; if one is left, use 'warren cluster recover'. It creates the data "
        + "directory, or makes the worker in it the manager; then run 'warren start --detach'. Workers and tokens "
        + "stay valid. Former managers are refused when they return. "
        + "With --from, the data of the lost machines comes back after the start. If workers have data, say whether "
        + "they have survived, with --keep-workers or --workers-lost."))

  @Argument(help: "A file that 'warren cluster backup' wrote, or - for standard input.", completion: .file())
  var file: String?
  @Option(help: ArgumentHelp("A repository of 'warren backup add', in place of a file.", valueName: "repository"))
  var from: String?
  @OptionGroup var credentials: RepositoryOptions
  @Option(
    help: ArgumentHelp("With --from: take the last backups up to this time or age.", valueName: "time"),
    transform: { Timestamp(wire: try TimeText.parse($0)) })
  var at: Timestamp?
  @Option(help: ArgumentHelp("With --from: the cluster, if the repository has several.", valueName: "id"))
  var cluster: String?
  @Option(help: ArgumentHelp("With --from: the snapshot of the state, if the newest is damaged.", valueName: "id"))
  var state: String?
  @Flag(help: "With --from: the workers have survived, and keep their data and containers.") var keepWorkers = false
  @Flag(help: "With --from: the workers are lost too, so their data comes from the backup.") var workersLost = false
  @Flag(help: "Restore although former managers can be reached. They must not run Warren any more.") var force = false
  @OptionGroup var options: DaemonOptions

  func validate() throws {
    if (file == nil) == (from == nil) { throw ValidationError("give either a file or --from REPOSITORY") }
    if from == nil, at != nil || cluster != nil || state != nil || keepWorkers || workersLost || !credentials.isEmpty {
      throw ValidationError(
        "credentials, --at, --cluster, --state, --keep-workers and --workers-lost need --from REPOSITORY")
    }
    if keepWorkers, workersLost { throw ValidationError("give only one of --keep-workers and --workers-lost") }
  }

  func run() async throws {
    try await ClusterRestoration(from: try source(), force: force, options: options.invocation).run()
  }

  private func source() throws -> ClusterRestoration.Source {
    guard let from else { return .file(file ?? "-") }
    var repository = RestoreRepository(try credentials.access(to: from))
    repository.at = at
    repository.cluster = cluster.map { ClusterID($0) }
    repository.state = state
    if keepWorkers || workersLost { repository.keepsWorkers = keepWorkers }
    return .repository(repository)
  }
}
