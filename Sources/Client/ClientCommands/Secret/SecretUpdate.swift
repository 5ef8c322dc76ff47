import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import WarrenAPI
import WarrenProto

struct SecretUpdate<Noun: SecretNoun>: AsyncParsableCommand {
  static var configuration: CommandConfiguration {
    let noun = Noun.kind.noun
    return CommandConfiguration(
      commandName: "update", abstract: "Give a \(noun) a new value, and roll the services that use it.",
      discussion: example(
        "warren \(noun) update \(Noun.sample.name) \(Noun.sample.file)",
        note: "Each service is updated by its own update policy. 'warren service rollback' returns it to the old value."
      ))
  }

  @Argument(help: "Name or id.", completion: .secretNames(Noun.kind)) var name: String
  @Argument(help: "File with the new value, or - for standard input.", completion: .file()) var file: String?
  @Option(help: ArgumentHelp("Add a label.", valueName: "key=value"), transform: ServiceLabel.init(parsing:))
  var labelAdd: [ServiceLabel] = []
  @Option(help: ArgumentHelp("Remove a label.", valueName: "key")) var labelRm: [String] = []
  @Flag(inversion: .prefixedNo, help: "Whether workers keep it on disk, to start tasks when no manager is reachable.")
  var offline: Bool?
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if file == nil, labelAdd.isEmpty, labelRm.isEmpty, offline == nil {
      throw ValidationError("there is nothing to change; give a file with the new value, or - for standard input")
    }
  }

  func run() async throws {
    let request = try Warren_V1_UpdateSecretRequest.with {
      ($0.kind, $0.name, $0.removedLabels) = (Noun.kind.wire, name, labelRm)
      if let file { $0.data = try SecretInput.read(file, for: Noun.kind) }
      if let offline { $0.noOffline = !offline }
      $0.labels = labelAdd.byKey
      $0.requestID = newRequestID()
    }
    try await options.withClient { client in
      let answer = try await client.call { try await $0.updateSecret(request, options: options.callOptions) }
      let secret = answer.secret
      try format.print(
        secret, id: secret.id, text: "✓ \(Noun.title) updated: \(secret.name)\n  Version: \(secret.version)\n")
      let rollouts = answer.services.map { ApplyResult(service: $0) }
      if waiting.detach {
        for rollout in rollouts where format.isText { Terminal.line(rollout.line(isOver: false)) }
        return
      }
      try await VerdictWait(rolling: rollouts, client, options.settings).wait { result in
        if format.isText { Terminal.line(result.line(isOver: true)) }
      }
    }
  }
}
