import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct VolumeFailover: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "failover", abstract: "Run a volume's services on its standby.",
    discussion: example(
      "warren volume failover pgdata", "warren volume failover pgdata --dry-run",
      note: "While the volume's node is up, this is a switchover: the services stop for a last copy, and nothing is "
        + "lost. While it is down or cannot serve the data, writes since the last copy are lost; the command says "
        + "since when, and asks. "
        + "The managers finish the failover without this command. Ctrl-C and --timeout cancel it."))

  @Argument(help: "Name or id, or a relative path.", completion: .volumeNames) var name: String
  @Flag(help: "Only say what would happen.") var dryRun = false
  @Flag(help: "The volume's node is switched off. Needed if it is down and has no fence.") var machineIsOff = false
  @OptionGroup var confirmation: Confirmation
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient { client in
      let plan = try await client.startFailover(ofVolume: name, confirmed: nil, options.callOptions)
      // This lookup only chooses the wording, so its failure must not hold up a failover.
      let isShared = (try? await client.volume(name, options.callOptions))?.hasShared == true
      let lines = Self.describe(plan, isShared: isShared).map(TextTable.singleLine)
      if dryRun { return try format.print(plan, id: name, text: lines.map { "\($0)\n" }.joined()) }
      let serviceWait = waiting.serviceWait(client, options.settings)
      for line in lines { Terminal.note(line) }
      if !plan.refusalUnlessOff.isEmpty, !machineIsOff { throw WarrenError(.failedPrecondition, plan.refusalUnlessOff) }
      if plan.hasAge {
        try confirmation.require("Fail over, and lose those writes?")
      } else if !plan.warnings.isEmpty {
        try confirmation.require("Fail over anyway?")
      }
      let start = { () async throws -> Warren_V1_Operation in
        if plan.hasOperation { return plan.operation }
        return try await client.startFailover(
          ofVolume: name, confirmed: plan.failover, machineIsOff: machineIsOff, options.callOptions
        ).operation
      }
      guard let serviceWait else {
        let started = try await start()
        return try format.print(started, id: started.id, text: "Failover of \(name) to \(plan.toNodeID) has begun\n")
      }
      let wait = OperationWait(client: client, timeout: options.settings.timeout)
      // If the cluster started this failover automatically, only watch it, so that Ctrl-C does not cancel it.
      let operation = try await plan.failover.automatic ? wait.wait(for: start()) : wait.run(start)
      for finding in operation.findings where finding.kind != .moved { finding.printNote() }
      try operation.requireSuccess()
      let text = operation.findings.filter { $0.kind == .moved }.map { "✓ Volume \($0.text)\n" }.joined()
      try format.print(operation.wire, id: operation.id.rawValue, text: text)
      try await serviceWait.forUsers(ofVolumes: operation.volumes)
    }
  }

  private static func describe(_ plan: Warren_V1_StartFailoverResponse, isShared: Bool) -> [String] {
    let route = "\(plan.volumes.joined(separator: ", ")) from node \(plan.fromNodeID) to node \(plan.toNodeID)"
    if plan.hasOperation { return ["A failover of \(route) is under way."] }
    if plan.failover.lossless, isShared {
      let cause = plan.primaryFault.isEmpty ? "is down" : plan.primaryFault
      return ["Failover of \(route), because \(plan.fromNodeID) \(cause). Both nodes have the same files."]
        + plan.warnings
    }
    if plan.failover.lossless {
      return ["Failover of \(route), because \(plan.fromNodeID) has shut down. The standby has all writes."]
        + plan.warnings
    }
    guard plan.hasAge else { return ["Switchover of \(route): its services restart, and nothing is lost."] }
    let time = TimeText.wholeSeconds(plan.failover.dataTime)
    let age = DurationText.format(Duration(wire: plan.age))
    var lines = [
      "Failover of \(route), because \(plan.fromNodeID) \(plan.primaryFault.isEmpty ? "is down" : plan.primaryFault).",
      "The standby is of \(time), \(age) ago. Writes since then will be lost.",
    ]
    lines += plan.failover.emptyVolumes.map { "Volume \($0) has not been copied yet, and will start empty." }
    lines += plan.warnings
    if plan.fenced || !plan.primaryFault.isEmpty { return lines }
    return lines + ["If \(plan.fromNodeID) is only cut off, it still serves the clients that reach it; turn it off."]
  }
}
