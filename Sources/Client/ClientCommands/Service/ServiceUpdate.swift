import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import GRPCCore
import Manifests
import WarrenAPI
import WarrenProto

struct ServiceUpdate: AsyncParsableCommand, ServiceVerb {
  static let configuration = CommandConfiguration(
    commandName: "update", abstract: "Change a service, and replace its tasks a few at a time.",
    discussion: example(
      "warren service update web --image nginx:1.27",
      "warren service update web --env-add LOG=debug --update-parallelism 25%",
      "warren service update web --image nginx:1.28 --plan",
      note:
        "Only what is given changes. Tasks are replaced when their template changes, or with --force. What follows -- replaces the command."
    ))

  @Argument(help: "Name or id of the service.", completion: .serviceNames) var name: String
  @OptionGroup var fields: FieldOptions<AllFields<Self>>
  @Flag(help: "Replace all tasks even if nothing changes, and resolve the image's tag again.") var force = false
  @Flag(help: "Replace all tasks, with new anonymous volumes. The old ones go to the trash.")
  var renewAnonymousVolumes = false
  @Flag(help: "With --renew-anonymous-volumes: delete the old ones at once, not to the trash.") var now = false
  @Flag(help: "Let replicas that are pinned to a node which is down, draining or removed start elsewhere.")
  var releasePins = false
  @Flag(help: "Show what would change, task by task, and change nothing.") var plan = false
  @Flag(help: "With --plan: also print the values that may be secret.") var showValues = false
  @OptionGroup var waiting: WaitOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  /// How many times to try the update. After a concurrent change, the service is read again and the options are
  /// reapplied.
  private static let tries = 5

  static func options(for field: ServiceField) -> [FieldOption] { FieldOption.update(field) }

  func validate() throws {
    if now, !renewAnonymousVolumes { throw ValidationError("--now needs --renew-anonymous-volumes") }
  }

  func run() async throws {
    try await options.withClient { client in
      let wait = plan ? nil : waiting.serviceWait(client, options.settings)
      for attempt in 1... {
        let old = try ClusterService(wire: try await client.service(name, options.callOptions))
        let spec = try changed(old.spec)
        let prepared = try await client.prepared(spec, options.callOptions)
        let force = try force || renewAnonymousVolumes || resolvesAgain(old)
        if plan {
          return try await show(RolloutPlan(of: old, to: prepared.spec, force: force, at: .now), of: old, client)
        }
        do {
          return try await update(old, to: spec, force: force, from: prepared.localNodeID, wait, client)
        } catch let error where ErrorKind(error) == .conflict && attempt < Self.tries {}
      }
    }
  }

  private func changed(_ old: ServiceSpec) throws -> ServiceSpec {
    var spec = old
    try applyFields(to: &spec)
    try spec.validate(checkingImage: ImageText.check)
    return spec
  }

  /// Whether `--image` repeats the tag that the service already uses, and that tag was resolved to a digest. The update
  /// then forces a new revision, so that the tag is resolved again and a newer image is picked up.
  private func resolvesAgain(_ old: ClusterService) throws -> Bool {
    var given = old.spec
    given.task.container.image = ""
    try applyFields(to: &given)
    let image = given.task.container.image
    return image == old.spec.task.container.image && !image.contains("@") && old.imageDigests[old.revision] != nil
  }

  private func show(_ plan: RolloutPlan, of service: ClusterService, _ client: WarrenClient) async throws {
    let tasks = try await client.allTasks(service: service.id.rawValue, currentOnly: true, options.callOptions)
    let text = try plan.text(tasks: tasks.map { try ClusterTask(wire: $0) }, showingValues: showValues)
    Terminal.write(try Output.render(plan.new.wire, text: text, format: format.output))
  }

  private func update(
    _ old: ClusterService, to spec: ServiceSpec, force: Bool, from localNodeID: String, _ wait: ServiceWait?,
    _ client: WarrenClient
  ) async throws {
    let notes = spec.mode == old.spec.mode ? nil : try await wait?.notesOnDownNodes(ofService: old.spec.name)
    var request = Warren_V1_UpdateServiceRequest()
    request.id = old.id.rawValue
    request.version = old.meta.version
    request.spec = spec.wire
    (request.force, request.renewAnonymousVolumes, request.releasePins) = (force, renewAnonymousVolumes, releasePins)
    request.now = now
    request.localNodeID = localNodeID
    request.requestID = newRequestID()
    let answer = try await client.call { [request] in
      try await $0.updateService(request, options: options.callOptions)
    }
    var service = answer.service
    let findings = try [Finding](wire: answer.findings)
    findings.printAboutData()
    let isRollout = service.hasRollout && service.rollout.startedAt != old.rollout?.startedAt.wire
    if let wait {
      // Repeating an update whose rollout is paused changes nothing. Report the paused rollout, not a success.
      if isRollout || old.rollout?.state == .running || old.rollout?.state == .paused && spec == old.spec {
        service = try await wait.forRollout(of: service)
      } else if spec.mode != old.spec.mode || releasePins {
        try await wait.forReplicas(of: service)
        service = try await client.service(service.id, options.callOptions)
      }
      Terminal.notes(notes ?? [])
      if isRollout || spec != old.spec {
        try await client.reportStartedTasks(of: [service], after: findings, options.callOptions)
        await client.noteHTTPS(of: [service], after: findings, options.callOptions)
      }
    }
    try report(service, from: old, replaced: isRollout)
  }

  private func report(_ service: Warren_V1_Service, from old: ClusterService, replaced: Bool) throws {
    let name = service.spec.name
    let isStaged = service.rollout.state == .staged
    var text =
      waiting.detach && replaced
      ? "Update of \(name) has begun\n" : isStaged ? "✓ Update staged: \(name)\n" : "✓ Service updated: \(name)\n"
    if replaced {
      text +=
        "  Revision: \(old.revision) → \(service.revision)\n  Image: \(service.spec.task.container.image)\n"
        + service.whatNext
    } else {
      text += "  No task had to be replaced\n"
    }
    try format.print(service, id: service.id, text: text)
  }
}
