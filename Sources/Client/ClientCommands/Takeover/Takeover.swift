import ClusterModel
import CommandKit
import Foundation
import Manifests
import WarrenAPI
import WarrenProto

/// `--from-docker`: moves a Compose project from Docker to the node on the same machine. See docs/design/takeover.md.
struct Takeover {
  private let site: TakeoverSite
  private let deployment: Deployment
  private var request: DeployRequest
  private var record = TakeoverRecord()

  /// - Parameter waitOptions: with the limit for the services to become healthy.
  /// - Returns: false if Warren runs the project already, so that this is a deploy like any other.
  static func run(
    _ request: DeployRequest, _ client: WarrenClient, _ options: GlobalOptions, waitOptions: GlobalOptions
  ) async throws -> Bool {
    let site = try await TakeoverSite(for: request.documents.stack ?? "", client, options)
    let lock = try site.file.lock()
    defer { try? lock.close() }
    var takeover = Takeover(site: site, deployment: try await Deployment(client, options), request: request)
    let earlier = try await takeover.unfinishedRun()
    if earlier?.hasDeployed != true, try await takeover.isDone() { return false }
    let plan: TakeoverPlan
    do { plan = try await takeover.present(after: earlier) } catch {
      // Docker's containers must not stay stopped for a takeover that cannot go on.
      if let earlier, earlier.stage != .deploying, !request.isDryRun {
        Terminal.notes(["the earlier takeover has been undone: \(try await site.undo(earlier))"])
      }
      throw error
    }
    if request.isDryRun { return true }
    // A lost terminal must not leave both sides stopped.
    signal(SIGHUP, SIG_IGN)
    takeover.record = earlier ?? TakeoverRecord()
    try await InterruptFlag.trapping { try await takeover.carryOut(plan, $0, waitOptions) }
    takeover.printWayBack(plan)
    return true
  }

  /// The record of a run that can go on. Any other is undone.
  private func unfinishedRun() async throws -> TakeoverRecord? {
    guard let earlier = try site.file.read() else { return nil }
    let restarted = earlier.stage == .deploying ? try await site.restartedContainers(since: earlier) : []
    if request.isDryRun || earlier.stage != .undoing && restarted.isEmpty {
      Terminal.notes(["an earlier takeover of \(site.project) was interrupted; this one resumes it"])
      return earlier
    }
    Terminal.notes(["an earlier takeover of \(site.project) has been undone: \(try await site.undo(earlier))"])
    guard site.file.exists else { return nil }
    throw WarrenError(.failedPrecondition, "the copies of the earlier takeover could not be deleted; try again")
  }

  private func isDone() async throws -> Bool {
    guard try await site.isDeployed() else { return false }
    let own = try await DockerGuard.volumesWithData(on: site.node, site.client, site.options)
    let conflicts = try await site.survey(request.documents).conflicts(with: own)
    if conflicts.isEmpty, !site.file.exists {
      Terminal.notes(["Warren runs \(site.project) already, so nothing is taken from Docker"])
      return true
    }
    throw WarrenError(
      .failedPrecondition,
      (["Warren runs \(site.project) already"] + conflicts).joined(separator: "; ")
        + "; nothing was changed; to keep Warren's data, stop Docker's containers and leave --from-docker out; "
        + "to replace it with Docker's, run 'warren compose down --volumes' first")
  }

  private func present(after earlier: TakeoverRecord?) async throws -> TakeoverPlan {
    let plan = try await site.plan(request.documents, after: earlier)
    if earlier?.stage == .deploying { return plan }
    if plan.containers.isEmpty, plan.volumes.isEmpty, plan.obstacles.isEmpty {
      let projects = Set(plan.project.allContainers.compactMap(\.project)).sorted()
      let hint =
        projects.isEmpty ? "leave --from-docker out" : "name one of \(projects.joined(separator: ", ")) with -p"
      throw WarrenError(.notFound, "Docker has no container and no volume of project \(site.project); \(hint)")
    }
    let show = request.isDryRun ? Terminal.safeLine : Terminal.safeNote
    show("Taking over \(site.project) from Docker\(request.isDryRun ? " would" : ""):")
    for line in plan.lines { show("  \(line)") }
    Terminal.warnings(plan.warnings)
    var obstacles = plan.obstacles
    if request.ignoresUnsupported {
      Terminal.warnings(plan.differences)
    } else {
      obstacles += plan.differences.map {
        "\($0); use the -f and --env-file that Docker was given, or accept these files with --ignore-unsupported"
      }
    }
    guard let last = obstacles.last else { return plan }
    for obstacle in obstacles.dropLast() { Terminal.safeNote("error: \(obstacle)") }
    throw WarrenError(.failedPrecondition, "nothing was changed; \(last)")
  }

  private mutating func carryOut(
    _ plan: TakeoverPlan, _ flag: InterruptFlag, _ waitOptions: GlobalOptions
  ) async throws {
    try? FileManager.default.removeItem(atPath: site.scratch)
    try FileManager.default.createDirectory(atPath: site.scratch, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: site.scratch) }
    do {
      if record.stage != .deploying {
        let syncs = try await copyWhileServing(plan, flag)
        // What the leader would refuse shows while Docker still serves.
        try await deployment.check(deployRequest)
        try flag.check()
        try await stopAndFinish(syncs, of: plan, flag)
      }
      try await deploy(flag, waitOptions)
    } catch {
      let isInterrupted = (error as? WarrenError)?.code == .cancelled
      let cause = isInterrupted ? "the takeover was interrupted" : WarrenError.message(of: error)
      Terminal.safeNote("Undoing the takeover: \(cause)")
      let result: String
      do { result = try await site.undo(record) } catch {
        throw WarrenError(
          .failedPrecondition,
          "the takeover is not undone, and Docker's containers may be stopped; \(WarrenError.message(of: error)); "
            + "run the command again")
      }
      throw WarrenError(
        isInterrupted ? .cancelled : .failedPrecondition, "\(site.project) was not taken over; \(result)")
    }
    try site.file.remove()
  }

  private mutating func copyWhileServing(_ plan: TakeoverPlan, _ flag: InterruptFlag) async throws -> [VolumeSync] {
    let site = site
    let present = try await site.client.allNetworks(site.options.callOptions).map(\.name)
    let networks = plan.networks.filter { !present.contains($0) }
    record.networks = Set(record.networks + networks).sorted()
    record.volumes = Set(record.volumes + plan.volumes.map(\.record.name)).sorted()
    try site.file.write(record)
    for name in networks { try await site.createNetwork(name) }
    for image in plan.images {
      let name = try await flag.run { try await site.load(image) }
      Terminal.safeNote("✓ Image taken: \(name)")
      if let build = image.build {
        record.builtImages[build.service] = name
      } else if name != image.name {
        record.renamedImages[image.name] = name
        Terminal.warn(
          "the cluster has another \(image.name), which the next deploy takes; "
            + "to keep Docker's, write \(name) in the file"
        )
      }
    }
    let unbuilt = request.documents.services.filter { service in !plan.images.contains { $0.name == service.image } }
    let built = try await ImageBuilder(client: site.client, options: site.options).build(unbuilt, site.nodes)
    record.builtImages.merge(built) { $1 }
    var syncs: [VolumeSync] = []
    for volume in plan.volumes {
      guard let sync = try await site.create(volume) else { continue }
      try await flag.run { try await sync.copyLive() }
      Terminal.safeNote("✓ Copied: \(volume.title)")
      syncs.append(sync)
    }
    return syncs
  }

  private mutating func stopAndFinish(
    _ syncs: [VolumeSync], of plan: TakeoverPlan, _ flag: InterruptFlag
  ) async throws {
    // An earlier run knows the policies from before it changed them.
    let known = Set(record.containers.map(\.id))
    record.containers += plan.containers.filter { !known.contains($0.id) }
    record.stage = .stopping
    try site.file.write(record)
    try await site.stopDocker(record)
    for stopped in try await site.docker.containers() {
      guard let index = record.containers.firstIndex(where: { $0.id == stopped.id }) else { continue }
      record.containers[index].startedAt = stopped.startedAt
    }
    if !record.containers.isEmpty { Terminal.note("✓ Docker's containers stopped") }
    for sync in syncs {
      try await flag.run { [site, record] in
        try await sync.finish(changedSince: record.startedAtSeconds, scratch: site.scratch)
      }
      Terminal.safeNote("✓ Last changes copied and verified: \(sync.title)")
    }
    if let name = try await site.restartedContainers(since: record).first {
      throw WarrenError(.conflict, "something else has started Docker's \(name); turn that off, and try again")
    }
  }

  private mutating func deploy(_ flag: InterruptFlag, _ waitOptions: GlobalOptions) async throws {
    record.stage = .deploying
    record.hasDeployed = true
    let plan = try await deployment.plan(deployRequest)
    try flag.check()
    try site.file.write(record)
    let response = try await deployment.commit(plan)
    response.printNotes()
    try flag.check()
    try await DeployReport(client: site.client, options: waitOptions, waits: true, isText: false)
      .finish(response.results, findings: .init(wire: response.findings), operation: response.operationID)
  }

  /// No node asks a registry about an image that came from Docker.
  private var deployRequest: DeployRequest {
    var request = request
    request.images = record.builtImages
    request.intent.pullMissing = true
    request.intent.startExited = true
    for (index, service) in request.documents.services.enumerated() {
      var container = service.spec.task.container
      container.image = record.renamedImages.first { $0.key.isSameImage(as: service.image) }?.value ?? service.image
      if service.statedPullPolicy == "always" { container.options.pullPolicy = .missing }
      request.documents.services[index].spec.task.container = container
    }
    return request
  }

  private func printWayBack(_ plan: TakeoverPlan) {
    // Copies that stayed would later be taken for the current data.
    var back = ["warren stack delete --volumes \(site.project)"]
    let externals = plan.volumes.filter { $0.source != nil && !$0.record.hasOwner && $0.record.labels.isEmpty }
    if !externals.isEmpty { back.append("warren volume delete \(externals.map(\.record.name).joined(separator: " "))") }
    for (policy, group) in Dictionary(grouping: record.containers, by: \.restartPolicy).sorted(on: \.key)
    where policy != "no" {
      back.append("docker update --restart=\(policy) \(group.map(\.name).joined(separator: " "))")
    }
    let running = record.containersByRank.joined().filter(\.wasRunning).map(\.name)
    back.append(running.isEmpty ? "docker compose up -d" : "docker start \(running.joined(separator: " "))")
    let named = plan.volumes.filter { $0.source != nil && !$0.record.hasOwner }.map(\.dockerName)
    let free = [("docker rm --volumes", record.containers.map(\.name)), ("docker volume rm", named)]
      .filter { !$0.1.isEmpty }.map { ([$0] + $1).joined(separator: " ") }
    let lines =
      ["✓ Taken over from Docker: \(site.project)"]
      + ["Turn off any unit or cron job that runs 'docker compose up' for it."]
      + ["To go back to the volumes as they were at the switch (Warren's go to the trash):"] + back.map { "  \($0)" }
      + (free.isEmpty ? [] : ["To free Docker's copy:"] + free.map { "  \($0)" })
    lines.forEach(Terminal.safeNote)
  }
}
