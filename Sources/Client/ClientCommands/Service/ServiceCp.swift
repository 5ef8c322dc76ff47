import ArgumentParser
import ClientKit
import CommandKit

struct ServiceCp: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "cp", abstract: "Copy files between this machine and a running or stopped service.",
    discussion: example(
      "warren service cp web:/data/app.db .", "warren service cp ./site/. web:/www",
      "warren service cp web:/data - | gzip >data.tar.gz",
      note: "Copies from the first task, and to every task. A source that ends in /. stands for its contents."))

  @Argument(help: "SERVICE:PATH, a local path, or - for a tar archive on standard input.", completion: .file())
  var source: String
  @Argument(help: "SERVICE:PATH, a local path, or - for a tar archive on standard output.", completion: .file())
  var destination: String
  @Flag(name: .shortAndLong, help: "Give the files in the container to its user.") var archive = false
  @Flag(name: [.customShort("L"), .long], help: "If the source is a link, copy its target.") var followLink = false
  @Option(help: "Only this task (id or its first characters).", completion: .taskNames) var task: String?
  @OptionGroup var options: GlobalOptions

  func run() async throws {
    var copy = try ContainerCopy(source: source, destination: destination)
    copy.choice = task.map(TaskChoice.task) ?? .any
    copy.archive = archive
    copy.followsLink = followLink
    try await options.withClient { try await copy.run(client: $0, options: options.settings) }
  }
}
