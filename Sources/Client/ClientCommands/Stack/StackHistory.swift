import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI
import WarrenProto

struct StackHistory: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "history", abstract: "List the deploys of a stack that are kept, the newest first.",
    discussion: example("warren stack history shop", "warren stack rollback shop --to 3"))

  @Argument(help: "Name of the stack.") var name: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  private struct Row: ListDisplayable {
    static let header = ["DEPLOY", "STATUS", "AGE", "BY", "CHANGES", "COMMIT", "DATA"]
    static let emptyText = "No deploys found"
    private static let mostChanges = 5

    let deploy: Warren_V1_StackDeploy
    let current: Warren_V1_StackDeploy?

    var identifier: String { "\(deploy.number)" }
    var cells: [String] {
      [
        identifier, status, TimeText.age(of: deploy.meta.createdAt), deploy.caller.orDash, changes,
        deploy.commit.orDash, data,
      ]
    }

    private var data: String {
      deploy.hasCheckpoint ? "copied \(TimeText.age(of: deploy.checkpoint.takenAt)) ago" : "-"
    }

    private var status: String {
      if deploy.number == current?.number { return deploy.failed ? "current, incomplete" : "current" }
      return deploy.failed ? "failed" : deploy.number == current?.previous ? "previous" : "-"
    }

    private var changes: String {
      if deploy.adopted { return "adopted as it ran" }
      if deploy.restores != 0 { return "rollback to \(deploy.restores)" }
      let words = deploy.changes.prefix(Self.mostChanges).map { change in
        guard change.kind == .service else { return "\(change.kind) \(change.name)" }
        let image = deploy.images[change.name] ?? "deleted"
        guard let keys = deploy.changedKeys[change.name], keys != "image" else { return "\(change.name) (\(image))" }
        return "\(change.name) (\(keys))"
      }
      let rest = deploy.changes.count - words.count
      return words.joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
    }
  }

  func run() async throws {
    try await watching.show(options.settings, kinds: [.stack]) { client in
      let deploys = try await client.stack(name, options.callOptions).deploys
      return try format.render(deploys, rows: deploys.map { Row(deploy: $0, current: deploys.first) })
    }
  }
}
