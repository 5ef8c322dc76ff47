import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct BackupDrill: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "drill", abstract: "Prove a backup: restore it, and start an isolated copy of the stack on it.",
    discussion: example(
      "warren backup drill", "warren backup drill --stack shop", "warren backup update nightly --drill '0 5 * * 0'",
      note: "The copy has no ports and no route out, and cannot change the real data. It is removed afterwards."))

  @Option(help: ArgumentHelp("Only this stack (default: each that has a backup).", valueName: "name"))
  var stack: String?
  @Option(help: ArgumentHelp("The destination (default: the one with the newest backup).", valueName: "name"))
  var destination: String?
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if stack?.isEmpty == true { throw ValidationError("--stack names no stack; leave it out for all") }
  }

  func run() async throws {
    let request = Warren_V1_StartDrillsRequest.with {
      $0.stack = stack ?? ""
      $0.destination = destination ?? ""
      $0.requestID = newRequestID()
    }
    var ended: [ClusterOperation] = []
    try await options.withClient { client in
      let started = try await client.call { try await $0.startDrills(request, options: options.callOptions) }
      for operation in started.operations {
        let result = try await OperationWait(client: client, timeout: options.settings.timeout).wait(for: operation)
        ended.append(result)
        if format.isText { Terminal.write(Self.lines(of: result).map { TextTable.singleLine($0) + "\n" }.joined()) }
      }
    }
    if !format.isText {
      let answer = Warren_V1_StartDrillsResponse.with { $0.operations = ended.map(\.wire) }
      try format.print(answer, id: ended.map(\.id.rawValue).joined(separator: "\n"), text: "")
    }
    guard let failed = ended.first(where: { $0.state != .succeeded }) else { return }
    let reason = failed.failure.map { "the \(failed.title) failed; \($0.message)" } ?? failed.cancellationText
    throw WarrenError(.failedPrecondition, reason)
  }

  private static func lines(of operation: ClusterOperation) -> [String] {
    let details = operation.findings.map { "  \($0.kind == .created ? "backup of " : "")\($0.text)" }
    guard operation.state == .succeeded, let drill = operation.drill else {
      return ["✗ Drill \(operation.state == .cancelled ? "cancelled" : "failed"): \(operation.subject)"] + details
        + [operation.failure.map { "  \($0.message)" }].compactMap(\.self)
    }
    let times = [drill.restoreTime, drill.startTime].map { DurationText.format(max($0 ?? .zero, .seconds(1))) }
    let verdict = operation.hasUntestedData ? "! Drill passed only in part" : "✓ Drill passed"
    return ["\(verdict): \(operation.subject)", "  restored in \(times[0]), started in \(times[1])"] + details
  }
}
