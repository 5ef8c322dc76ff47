import ArgumentParser
import ClientKit
import CommandKit
import Deploying
import WarrenAPI
import WarrenProto

struct ServiceHistory: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "history", abstract: "List the revisions of a service, the newest first.",
    discussion: example(
      "warren service history web", "warren service history web --watch", "warren service rollback web --to 3"))

  @Argument(help: "Name or id of the service.", completion: .serviceNames) var name: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  func run() async throws {
    try await watching.show(options.settings, kinds: [.service]) { client in
      try render(try await client.service(name, options.callOptions))
    }
  }

  private func render(_ service: Warren_V1_Service) throws -> String {
    let revisions = service.history
    let rows = revisions.map { RevisionRow(revision: $0, standing: standing(of: $0, service)) }
    return try format.render(revisions, rows: rows)
  }

  private func standing(of revision: Warren_V1_ServiceRevision, _ service: Warren_V1_Service) -> String {
    if revision.number == service.revision { return service.hasRollout ? service.rollout.words : "current" }
    return service.hasRollout && revision.number == service.rollout.fromRevision ? "previous" : ""
  }
}

struct RevisionRow: ListDisplayable {
  static let header = ["REVISION", "STATUS", "IMAGE", "AGE"]
  static let emptyText = "No revisions found"

  let revision: Warren_V1_ServiceRevision
  let standing: String

  var identifier: String { "\(revision.number)" }
  var cells: [String] {
    ["\(revision.number)", standing.orDash, revision.task.container.image, TimeText.age(of: revision.madeAt)]
  }
}
