import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct BackupRestore: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restore", abstract: "Bring back a volume, or a stack's data, from a backup.",
    discussion: example(
      "warren backup restore shop_db", "warren backup restore --stack shop --at 2026-03-01T09:00:00Z",
      "warren backup restore shop_db --as yesterday",
      note: "Services run until the backup is fetched and verified. The replaced data goes to the trash. The managers "
        + "finish the restore without this command. Ctrl-C and --timeout cancel it, except with --lost."))

  @Argument(help: "A volume or a path, as 'warren backup snapshots' names it.", completion: .volumeNames)
  var volume: String?
  @Option(help: ArgumentHelp("All data of this stack.", valueName: "name")) var stack: String?
  @Flag(help: "All data that is still missing after 'warren cluster restore --from'.") var lost = false
  @Option(
    help: ArgumentHelp("Take the last backup up to this time or age, for example 36h.", valueName: "time"),
    transform: { Timestamp(wire: try TimeText.parse($0)) })
  var at: Timestamp?
  @Option(name: .customLong("as"), help: ArgumentHelp("Make a new volume, and replace nothing.", valueName: "name"))
  var newName: String?
  @Option(help: ArgumentHelp("The node (default: its own, if that is up).", valueName: "id"), completion: .nodeNames)
  var node: String?
  @Option(help: ArgumentHelp("The destination (default: the one with the newest backup).", valueName: "name"))
  var destination: String?
  @Flag(help: "Do not restore the other data that the volume's services write to.") var alone = false
  @Flag(help: "Also take a snapshot that restic has rewritten, as its tag, copy and repair do.")
  var acceptRewritten = false
  @Flag(help: "Restore all that can be read of a damaged snapshot. It names each other file, and then exits with 1.")
  var partial = false
  @OptionGroup var confirmation: Confirmation
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    guard [volume != nil, stack != nil, lost].count(where: \.self) == 1 else {
      throw ValidationError("give one of a volume, --stack NAME and --lost")
    }
    // Reject `--as ""`, as from an unset shell variable. Treating it as absent would overwrite the original data.
    if newName?.isEmpty == true { throw ValidationError("--as needs a name") }
  }

  func run() async throws {
    try request.validate()
    try await options.withClient { client in
      let serviceWait = waiting.serviceWait(client, options.settings)
      let confirmed = lost ? request : try await confirm(with: client)
      let start = { try await client.startRestore(confirmed, isDryRun: false, options.streamOptions).operation }
      let wait = OperationWait(client: client, timeout: options.settings.timeout)
      guard let serviceWait else {
        let started = try await start()
        return try format.print(started, id: started.id, text: "Restore of \(confirmed.subject) has begun\n")
      }
      let operation = try await lost ? wait.wait(for: start()) : wait.run(start)
      let restored = operation.findings.filter(\.isChange)
      for finding in operation.findings where !finding.isChange { finding.printNote() }
      if restored.isEmpty { try operation.requireSuccess() }
      let incomplete = Set(operation.findings.filter { $0.kind == .fileUnreadable }.map(\.object.name))
      let text = restored.map {
        let verdict = incomplete.contains($0.object.name) ? "! Restored in part" : "✓ Restored"
        return TextTable.singleLine("\(verdict): \($0.text)") + "\n"
      }.joined()
      try format.print(operation.wire, id: operation.id.rawValue, text: text.isEmpty ? "✓ No data is missing\n" : text)
      try operation.requireSuccess()
      try await serviceWait.forUsers(ofVolumes: restored.map(\.object.name))
      if incomplete.isEmpty { return }
      throw WarrenError(
        .failedPrecondition,
        "the files named above could not be read; the rest of \(incomplete.sorted().joined(separator: ", ")) is "
          + "restored and in use; check the application's data")
    }
  }

  private var request: RestoreRequest {
    var request = RestoreRequest(lost ? .lost : stack == nil ? .volume : .stack, name: volume ?? stack ?? "")
    request.at = at
    request.newName = newName ?? ""
    request.node = node.map { NodeID($0) }
    request.destination = destination ?? ""
    request.isAlone = alone
    request.acceptsRewritten = acceptRewritten
    request.isPartial = partial
    return request
  }

  /// Shows what the restore would do, and asks for confirmation if it overwrites data. Returns the request to run.
  private func confirm(with client: WarrenClient) async throws -> RestoreRequest {
    let plan = try await client.startRestore(request, isDryRun: true, options.streamOptions)
    let findings = try [Finding](wire: plan.findings)
    for finding in findings where finding.isChange {
      Terminal.safeNote("\(finding.kind == .updated ? "replace" : "create") \(finding.text)")
    }
    findings.printAboutData()
    if findings.contains(where: { $0.kind == .updated }) {
      try confirmation.require("Replace this data, and restart the services that use it?")
    }
    var confirmed = request
    confirmed.choices = plan.choices.mapValues { NodeID($0) }
    return confirmed
  }
}
