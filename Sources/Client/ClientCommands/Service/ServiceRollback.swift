import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import GRPCCore
import WarrenAPI
import WarrenProto

struct ServiceRollback: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rollback", abstract: "Go back to an earlier revision of a service.",
    discussion: example(
      "warren service rollback web", "warren service rollback web --to 3",
      note:
        "The task template is rolled back; replicas, labels and the update policy stay. "
        + "'warren service history' lists the revisions."
    ))

  @Argument(help: "Name or id of the service.", completion: .serviceNames) var name: String
  @Option(help: ArgumentHelp("Which revision (default: the one before).", valueName: "revision")) var to: UInt64?
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if to == 0 { throw ValidationError("there is no revision 0; leave --to out for the one before") }
  }

  func run() async throws {
    try await options.withClient { client in
      let wait = waiting.serviceWait(client, options.settings)
      let old = try await client.service(name, options.callOptions)
      let answer = try await client.changeRollout(name, .rollBackTo(to ?? 0), options.callOptions)
      var service = answer.service
      let findings = try [Finding](wire: answer.findings)
      findings.printAboutData()
      try await noteHeldDependants(of: service, client)
      if let wait {
        service = try await wait.forRollout(of: service)
        try await client.reportStartedTasks(of: [service], after: findings, options.callOptions)
      }
      let head =
        waiting.detach ? "Rollback of \(service.spec.name) has begun" : "✓ Service rolled back: \(service.spec.name)"
      let text =
        "\(head)\n  Revision: \(old.revision) → \(service.revision)\n  Image: \(service.spec.task.container.image)\n"
      try format.print(service, id: service.id, text: text)
    }
  }

  private func noteHeldDependants(of job: Warren_V1_Service, _ client: WarrenClient) async throws {
    guard job.spec.task.restart.condition != .any else { return }
    for service in try await client.allServices(options.callOptions) {
      let awaited = service.awaitedJobs.first { $0.revision == service.revision && $0.job == job.spec.name }
      guard let awaited, awaited.jobRevision != job.revision else { continue }
      let advice = service.stack.map { "warren stack rollback \($0)" } ?? "warren service rollback \(service.spec.name)"
      Terminal.safeNote(
        "note: the update of \(service.spec.name) still waits for revision \(awaited.jobRevision) of "
          + "\(job.spec.name); to take it back too: \(advice)")
    }
  }
}
