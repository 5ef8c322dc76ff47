import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import WarrenAPI
import WarrenProto

struct StackRollback: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rollback", abstract: "Return a stack's services, secrets and configs to an earlier deploy.",
    discussion: example(
      "warren stack rollback shop", "warren stack rollback shop --to 3", "warren stack rollback shop --with-data",
      note: "It is one transaction. Data is rolled back only with --with-data. 'warren stack history' lists the "
        + "deploys, and those whose data 'warren stack update' has kept."))

  @Argument(help: "Name of the stack.") var name: String
  @Option(help: ArgumentHelp("Which deploy (default: the previous one).", valueName: "number")) var to: UInt64?
  @Flag(help: "Also return to the data from before an update (default: the latest). Later writes go to the trash.")
  var withData = false
  @Option(help: ArgumentHelp("With --with-data: leave this volume or path as it is (repeatable).", valueName: "name"))
  var keep: [String] = []
  @Option(
    help: ArgumentHelp("With --with-data: also replace this path, which would stay (repeatable).", valueName: "name"))
  var replace: [String] = []
  @OptionGroup var confirmation: Confirmation
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if to == 0 { throw ValidationError("there is no deploy 0; leave --to out for the previous one") }
    if !withData, !(keep + replace).isEmpty { throw ValidationError("--keep and --replace need --with-data") }
  }

  func run() async throws {
    try await options.withClient { client in
      if withData { return try await rollBackWithData(client) }
      let current = try await client.stack(name, options.callOptions).deploys.first
      let from = current?.number ?? 0
      let target = to ?? current?.previous ?? 0
      let before = try await client.allServices(options.callOptions)
      let response = try await client.rollBackStack(name, from: from, to: to, options.callOptions)
      if to == nil, target + 1 < from {
        Terminal.note("note: the deploys between \(target) and \(from) failed, and are skipped")
      }
      let findings = try response.findings.map(Finding.init(wire:))
      findings.printAboutData()
      Terminal.notes(findings.filter { $0.kind == .kept && $0.object.secretKind != nil }.map(\.text))
      if format.isText { DeployReport.printChanges(findings.filter(\.isChange).map(\.text)) }
      let results = try response.services.map { new in
        try ApplyResult(old: before.first { $0.id == new.id }, new: new)
      }
      var report = DeployReport(
        client: client, options: options.settings, waits: !waiting.detach, isText: format.isText)
      report.wayBack = "warren stack rollback \(name) --to \(from)"
      report.printServices(results)
      try await report.finish(results, findings: findings, operation: response.operationID)
      let head = waiting.detach ? "Rollback of stack \(name) has begun" : "✓ Stack rolled back: \(name)"
      try format.print(response, id: name, text: "\(head)\n  Deploy: \(from) → \(target)\n")
    }
  }
}
