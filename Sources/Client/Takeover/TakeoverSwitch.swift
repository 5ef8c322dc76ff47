import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Foundation
import WarrenAPI
import WarrenProto

/// Carries out one plan: copies the data while Docker's containers run, stops them, copies the last changes, and
/// deploys. A failed step or Ctrl-C undoes the takeover. Each step can be repeated.
struct TakeoverSwitch {
  private let plan: TakeoverPlan
  private var record: TakeoverRecord
  private let site: TakeoverSite
  private let deployment: Deployment
  private let flag: InterruptFlag
  private let waitOptions: ClientSettings

  init(
    _ plan: TakeoverPlan, _ record: TakeoverRecord, at site: TakeoverSite, flag: InterruptFlag,
    waitOptions: ClientSettings
  ) async throws {
    self.plan = plan
    self.record = record
    self.site = site
    self.flag = flag
    self.waitOptions = waitOptions
    deployment = try await Deployment(site.client, site.options)
  }

  mutating func run() async throws {
    try flag.check()
    for project in plan.projects { try project.source.writeNewFile() }
    if !plan.findings.differences.isEmpty { record.hasDifferences = true }
    do {
      if !record.hasDeployed {
        let syncs = try await copyWhileServing()
        // Check again while Docker still serves, because the cluster may have changed during the copy.
        let preview = DeployPreview(plan: plan, node: site.node.id, deployment: deployment)
        if let obstacle = try await preview.findings(after: record).obstacles.first {
          throw WarrenError(.failedPrecondition, obstacle)
        }
        try flag.check()
        try await stopAndFinish(syncs)
      }
      try await deploy()
    } catch { throw await goBack(after: error) }
    try await finish()
  }

  private func goBack(after error: any Error) async -> WarrenError {
    let isInterrupted = (error as? WarrenError)?.code == .cancelled
    let cause = isInterrupted ? "the takeover was interrupted" : WarrenError.message(of: error)
    Terminal.safeNote("Undoing the takeover: \(cause)")
    var undo = TakeoverUndo(record, at: site)
    undo.isAutomatic = true
    do {
      let result = try await undo.run()
      return WarrenError(
        isInterrupted ? .cancelled : .failedPrecondition, "the takeover of \(record.title) is undone; \(result)")
    } catch { return WarrenError(.failedPrecondition, WarrenError.message(of: error)) }
  }

  private mutating func copyWhileServing() async throws -> [VolumeSync] {
    let copies = TakeoverCopies(site: site)
    let present = try await site.client.allNetworks(site.options.callOptions).map(\.name)
    let networks = plan.networks.filter { !present.contains($0.name) }
    record.networks = Set(record.networks + networks.map(\.name)).sorted()
    if let swarm = plan.swarm { try await SwarmPreparation(swarm, at: site).announce(plan.volumes, in: &record) }
    record.volumes = Set(record.volumes + plan.volumes.map(\.record.name)).sorted()
    for old in try await site.records.finished() where !Set(old.stacks).isDisjoint(with: record.stacks) {
      try await site.records.remove(old)
    }
    try await site.records.write(record)
    for network in networks { try await copies.create(network) }
    if let swarm = plan.swarm {
      let images = try await flag.run { [site] in try await SwarmPreparation(swarm, at: site).run() }
      record.swarm?.images = images
    }
    try await takeImages(copies)
    var syncs: [VolumeSync] = []
    for volume in plan.volumes {
      guard let sync = try await copies.create(volume) else { continue }
      try await flag.run { try await sync.copyLive() }
      Terminal.safeNote("✓ Copied: \(volume.title)")
      syncs.append(sync)
    }
    return syncs
  }

  private mutating func takeImages(_ copies: TakeoverCopies) async throws {
    var loaded: [[String]: String] = [:]
    for project in plan.projects {
      for image in project.images {
        let key = [image.source, image.name, image.build?.repository ?? ""]
        if loaded[key] == nil {
          loaded[key] = try await flag.run { try await copies.load(image) }
          Terminal.safeNote("✓ Image taken: \(loaded[key] ?? "")")
        }
        if let build = image.build {
          record.builtImages[build.service] = loaded[key]
        } else if let name = loaded[key], name != image.name {
          record.renamedImages[project.project.name, default: [:]][image.name] = name
          Terminal.warn(
            "the cluster has another \(image.name), which the next deploy takes; "
              + "to keep Docker's, write \(name) in the file")
        }
      }
      let unbuilt = project.project.documents.services.filter { service in
        !project.images.contains { $0.name == service.image }
      }
      let built = try await ImageBuilder(client: site.client, options: site.options).build(unbuilt, site.nodes)
      record.builtImages.merge(built) { $1 }
    }
  }

  private mutating func stopAndFinish(_ syncs: [VolumeSync]) async throws {
    // Do not overwrite the entries of an earlier run: they hold the containers' original restart policies.
    let known = Set(record.containers.map(\.id))
    record.containers += plan.containers.filter { !known.contains($0.id) }
    if let swarm = site.swarm, let services = plan.swarm?.services {
      try await SwarmControl(swarm: swarm, records: site.records).requireUnchanged(services)
      record.swarm?.services = services
    }
    record.stage = .stopping
    try await site.records.write(record)
    try await site.stopDocker(&record)
    if !record.containers.isEmpty || record.swarm != nil { Terminal.note("✓ \(record.origin)'s containers stopped") }
    try await flag.run { [record] in
      try await syncs.finish(changedSince: Double(record.startedAtSeconds)) {
        Terminal.safeNote("✓ Last changes copied and verified: \($0.title)")
      }
    }
    try await requireDockerStopped()
    try flag.check()
    record.switchedAtSeconds = Date().timeIntervalSince1970
  }

  private func requireDockerStopped() async throws {
    guard let name = try await site.restartedContainers(since: record).first else { return }
    throw WarrenError(.conflict, "something else has started \(record.origin)'s \(name); turn that off, and try again")
  }

  private mutating func deploy() async throws {
    record.stage = .deploying
    record.hasDeployed = true
    try await site.records.write(record)
    var awaited: [[Warren_V1_Service]] = []
    for project in plan.projects {
      let response = try await deployment.commit(try await deployment.plan(project.request(after: record)))
      response.printNotes()
      awaited.append(response.services.filter { project.isAwaited($0.spec.name) })
      try flag.check()
    }
    try await waitForStacks(awaited.filter { !$0.isEmpty })
    try await requireDockerStopped()
  }

  /// Waits for the stacks, and restarts the failed ones for as long as each round brings at least one more up. The
  /// order between stacks is unknown, and a proxy keeps exiting until the application behind it has started.
  private func waitForStacks(_ stacks: [[Warren_V1_Service]]) async throws {
    var failed: [[Warren_V1_Service]] = []
    for services in stacks {
      var wait = VerdictWait(for: services, site.client, waitOptions)
      wait.endsOnSignal = false
      do {
        try await flag.run { [wait] in try await wait.wait() }
      } catch let error as WarrenError where error.code == .failedPrecondition {
        failed.append(services)
        if failed.count == stacks.count { throw error }
        Terminal.notes(["\(error.message); it gets another try when the other stacks are up"])
      }
    }
    if failed.isEmpty { return }
    try await ServiceControlCall(client: site.client, options: site.options, waits: false)
      .run(.start, on: failed.joined().map(\.spec.name))
    try await waitForStacks(failed)
  }

  private mutating func finish() async throws {
    record.imageNames = [:]
    for service in try await site.services(of: record.stacks) {
      record.imageNames?[service.spec.name] = service.spec.task.container.image
      record.imageDigests[service.spec.name] = service.imageDigests[service.revision]
      record.dataMounts[service.spec.name] = service.dataMounts
    }
    record.stage = .finished
    try await site.records.write(record)
    let notAwaited = plan.projects.flatMap(\.failingServices).sorted(on: \.key)
    let files = plan.projects.compactMap(\.source.newFile?.path)
    let named = plan.volumes.filter { $0.source != nil && !$0.record.hasOwner }.map(\.dockerName)
    let free = [("rm --volumes", record.containers.map(\.name)), ("volume rm", named)]
      .filter { !$0.1.isEmpty }.map { "  " + ([DockerClient.command, $0] + $1).joined(separator: " ") }
    var lines = ["✓ Taken over from \(record.origin): \(record.title)"]
    lines += notAwaited.map {
      "\($0.key) was \($0.value) on \(record.origin), and was not waited for; see 'warren status'."
    }
    lines += files.map { "Keep \($0): 'warren compose' in its directory manages that container now." }
    lines.append(
      record.swarm == nil
        ? "Turn off any unit or cron job that starts these containers in Docker, or prunes them."
        : "Turn off any job that deploys to Swarm, or prunes Docker's containers and volumes.")
    lines += ["To go back, with the data that is written from now on:", "  \(record.undoCommand)"]
    if !free.isEmpty, record.swarm == nil { lines += ["To free Docker's copy once you will not go back:"] + free }
    lines.forEach(Terminal.safeNote)
  }
}
