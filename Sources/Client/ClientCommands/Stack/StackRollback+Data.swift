import ClientKit
import ClusterModel
import CommandKit
import Deploying
import WarrenAPI
import WarrenProto

extension StackRollback {
  func rollBackWithData(_ client: WarrenClient) async throws {
    var request = try RestoreRequest(
      rollingBack: name, to: to, among: try await client.stack(name, options.callOptions).deploys)
    let (from, target) = (request.rollback?.from ?? 0, request.rollback?.to ?? 0)
    request.rollback?.kept = keep
    request.rollback?.replaced = replace
    try await confirm(request, with: client)
    let start = { try await client.startRestore(request, isDryRun: false, options.streamOptions).operation }
    if waiting.detach {
      let started = try await start()
      return try format.print(started, id: started.id, text: "Rollback of stack \(name) has begun\n")
    }
    let operation = try await OperationWait(client: client, timeout: options.settings.timeout).run(start)
    for finding in operation.findings where !finding.isChange { finding.printNote() }
    try operation.requireSuccess()
    // A node whose trash had no room for the replaced files has said where they are instead.
    if try await client.stack(name, options.callOptions).deploys.contains(where: {
      $0.number == from && $0.hasCheckpoint
    }) {
      let undo = [DataCheckpoint.command(forStack: name, deploy: from)] + replace.map { "--replace \($0.shellWord)" }
      Terminal.safeNote("note: to undo this rollback: \(undo.joined(separator: " "))")
    }
    let services = try await client.allServices(stack: name, options.callOptions).filter { !$0.deleting }
    try await VerdictWait(for: services, client, options.settings).wait()
    let text = "✓ Stack rolled back with its data: \(name)\n  Deploy: \(from) → \(target)\n"
    try format.print(operation.wire, id: name, text: text)
  }

  private func confirm(_ request: RestoreRequest, with client: WarrenClient) async throws {
    let plan = try await client.startRestore(request, isDryRun: true, options.streamOptions)
    let findings = try [Finding](wire: plan.findings)
    for finding in findings where finding.isChange { Terminal.safeNote("replace \(finding.text)") }
    findings.printAboutData()
    try confirmation.require(request.rollbackQuestion)
  }
}
