import ClientKit
import ClusterModel
import CommandKit
import Foundation
import ProgramSupport
import WarrenAPI
import WarrenProto

/// Decides whether an undo keeps Warren's data or Docker's data. This type only reads.
struct UndoDecision {
  /// The takeover's record, updated with the current ids of Docker's containers.
  private(set) var record: TakeoverRecord
  private let site: TakeoverSite
  private let server: DockerServer
  private let hasReplacements: Bool
  /// The Docker containers that have run again since the takeover stopped them, or are new.
  private var restarted: [String]
  /// Nil unless the stacks come from Swarm. `server` is then empty.
  private var swarm: SwarmState?
  private let services: [Warren_V1_Service]
  private let volumes: [Warren_V1_Volume]
  /// The digests of the images that came from Docker: those that Swarm ran, or else all that the node has loaded.
  private let originalDigests: Set<String>

  private var copies: [Warren_V1_Volume] { record.copies(among: volumes).filter { $0.options.isEmpty } }

  init(_ record: TakeoverRecord, at site: TakeoverSite) async throws {
    var record = record
    server = try await site.swarm == nil ? site.docker.server() : DockerServer()
    hasReplacements = record.adoptReplacements(among: server.containers)
    restarted = try await site.restartedContainers(since: record)
    services = try await site.services(of: record.stacks)
    volumes = try await site.volumes()
    let images = try? await site.client.images(on: site.node.id.rawValue, site.options.callOptions)
    originalDigests = record.swarm?.digests ?? Set(images?.filter(\.hasRecordedAt).map(\.digest) ?? [])
    self.record = record
    self.site = site
    if hasReplacements { self.record.volumes += addedVolumes }
    swarm = try await site.swarm?.state()
    // Swarm does not show that a service ran and was stopped again, but its volumes do.
    for copy in copies where swarm != nil && restarted.isEmpty && !record.isPartlyCopiedBack {
      guard let (volume, node) = original(of: copy) else { continue }
      let host = try site.member(on: node).docker.machine
      guard try await VolumeSync.hasChanged(volume.mountpoint, on: host, since: record.switchedAtSeconds) else {
        continue
      }
      restarted = ["writer of volume \(volume.name)"]
    }
  }

  /// The volumes that the stacks gained after the takeover, and that Docker's re-created containers also mount.
  private var addedVolumes: [String] {
    let containers = server.containers.filter { container in record.containers.contains { $0.id == container.id } }
    let mounted = Set(containers.flatMap(\.mounts).map(\.volume))
    let own = Set(services.map(\.spec.name))
    return volumes.filter { $0.hasData_p && $0.options.isEmpty && own.isSuperset(of: $0.services) }
      .map(\.name).filter { mounted.contains($0) && !record.volumes.contains($0) }
  }

  /// - Parameters:
  ///   - side: the user's choice.
  ///   - isAutomatic: whether the takeover has just failed, so that a refusal would leave the application down.
  /// - Returns: an empty list if Docker's volumes stay as they are.
  /// - Throws: if the takeover cannot be undone, or the user has to choose.
  func volumesToCopyBack(keeping side: TakeoverUndo.Side?, isAutomatic: Bool) async throws -> [VolumeSync] {
    try await requireNoOtherUser()
    let ids = server.containers.map(\.id)
    if let gone = record.containers.first(where: { $0.wasRunning && !ids.contains($0.id) }) {
      throw missingInDocker("the container \(gone.name)")
    }
    if let gone = record.swarm?.services.first(where: { !$0.isLeftAlone && swarm?.service($0.name) == nil }) {
      throw WarrenError(
        .failedPrecondition,
        "Swarm no longer has service \(gone.name); nothing was changed; "
          + "run 'docker stack deploy' for \(gone.stack ?? "it"), and then '\(record.undoCommand) --keep warren'")
    }
    // Swarm could not start a task beside its data on a node that is gone.
    for task in record.swarm?.services.flatMap(\.tasks) ?? [] where task.hasData {
      _ = try site.member(on: task.nodeID)
    }
    if side == .docker {
      guard record.isPartlyCopiedBack, restarted.isEmpty else { return [] }
      throw WarrenError(.dataLoss, "Docker's volumes were partly overwritten by an earlier try; use --keep warren")
    }
    let syncs = try copies.map(sync)
    if side == .warren { return syncs }
    if let deleted = record.volumes.first(where: { name in !volumes.contains { $0.name == name } }) {
      throw WarrenError(
        .failedPrecondition,
        "Warren no longer has volume \(deleted), so Docker would go on with its data from before the switch; nothing "
          + "was changed; bring it back with 'warren volume undelete \(deleted)', or accept that with --keep docker")
    }
    // A re-created container may have new, empty volumes, so its data counts as changed.
    var isUnchanged = !record.isPartlyCopiedBack && !hasReplacements
    for sync in syncs where isUnchanged {
      isUnchanged = try await !sync.hasChanged(since: record.switchedAtSeconds)
    }
    let command = record.undoCommand
    let canResume = record.stage == .deploying && restarted.isEmpty
    let resume = canResume ? ", or go on with '\(record.resumeCommand)'" : ""
    // Name every doubt, because the user's answer overrides all of them.
    var doubts = dataOutsideCopies + (isUnchanged ? [] : doubtsAboutCopies)
    let changed = doubtsAboutWriters.isEmpty ? nil : try await firstChangedInPlace()
    if let place = changed, !doubtsAboutImages.isEmpty {
      let reasons = (doubts + doubtsAboutImages).distinct(by: \.self).joined(separator: "; ")
      let compose = DockerClient.composeCommand
      let update =
        swarm == nil ? "'\(compose) pull' and '\(compose) create' in each project's directory" : "'docker stack deploy'"
      throw WarrenError(
        .failedPrecondition,
        "\(reasons); \(place) has changed since the switch, and Docker has no older copy of it; nothing was changed; "
          + "to go on with today's data, give Docker's containers today's images and settings with "
          + "\(update), and run '\(command) --keep warren'; to go on with the old data, "
          + "stop the services, restore \(place) from a backup and run '\(command) --keep docker'\(resume)")
    }
    let inPlace = changed.map { "\($0) has changed since the switch, and Docker's containers will use it as it is now" }
    if changed != nil, !isAutomatic { doubts += doubtsAboutWriters }
    if doubts.isEmpty {
      if let inPlace { Terminal.warnings(["Warren's containers had other settings than Docker's; \(inPlace)"]) }
      return restarted.isEmpty ? syncs : []
    }
    let reasons = (doubts + [inPlace].compactMap(\.self)).distinct(by: \.self).joined(separator: "; ")
    throw WarrenError(
      .failedPrecondition,
      "\(reasons); nothing was changed; choose the volumes to go back with: '\(command) --keep warren' "
        + "or '\(command) --keep docker'\(resume)")
  }

  /// The writable data that was never copied, because Docker and Warren mount the same storage: bind paths, and volumes
  /// with driver options. `path` is nil for a volume on another machine.
  var dataInPlace: [(title: String, path: String?, node: NodeID?)] {
    let containers = server.containers.filter { container in record.containers.contains { $0.id == container.id } }
    let tasks = record.swarm?.services.flatMap(\.tasks) ?? []
    let mounts: [(mount: DockerContainer.Mount, node: NodeID?)] =
      containers.flatMap(\.mounts).map { ($0, nil) } + tasks.flatMap { task in task.mounts.map { ($0, task.nodeID) } }
    return mounts.filter(\.mount.isWritable).compactMap {
      mount, node -> (title: String, path: String?, node: NodeID?)? in
      if let path = mount.dataPath { return (path, path, node) }
      guard let volume = dockerVolume(mount.volume, on: node), let options = volume.options, !options.isEmpty,
        options["type"] != "tmpfs"
      else { return nil }
      return ("volume \(volume.name)", VolumeOptions(options).boundPath, node)
    }.distinct(by: \.title)
  }

  private func dockerVolume(_ name: String?, on node: NodeID?) -> DockerVolume? {
    guard let node else { return server.volume(name) }
    return swarm?.volume(name, on: node)
  }

  private func firstChangedInPlace() async throws -> String? {
    for (title, path, node) in dataInPlace {
      guard let path else { return title }
      let host = try site.member(on: node).docker.machine
      if try await VolumeSync.hasChanged(path, on: host, since: record.switchedAtSeconds) { return title }
    }
    return nil
  }

  /// Describes the data that Warren's services write and that Docker's containers would not get.
  private var dataOutsideCopies: [String] {
    var doubts: [String] = []
    var mentioned: [String] = []
    for service in services where record.stage == .finished {
      let added = service.dataMounts.filter { record.dataMounts[service.spec.name]?.contains($0) != true }
      if added.isEmpty { continue }
      let mounts = added.joined(separator: " and ")
      doubts.append("\(service.spec.name) now writes to \(mounts), and Docker's container would not get that data")
      mentioned += added
    }
    let names = Set(services.map(\.spec.name))
    for volume in volumes where volume.hasData_p && volume.options.isEmpty && !record.volumes.contains(volume.name) {
      if names.isDisjoint(with: volume.services) || mentioned.contains(where: { $0.hasPrefix("\(volume.name) at ") }) {
        continue
      }
      doubts.append("volume \(volume.name) did not come from Docker, so its data would stay in Warren")
    }
    return doubts
  }

  /// The reasons why copying Warren's data back over Docker's volumes might be unsafe.
  private var doubtsAboutCopies: [String] {
    if restarted.isEmpty { return doubtsAboutWriters }
    let names = restarted.joined(separator: ", ")
    return ["\(record.origin)'s \(names) has run since the switch, so both sides may have new data"]
      + doubtsAboutWriters
  }

  /// The reasons why Docker's containers might be unable to read the data that Warren's containers wrote.
  private var doubtsAboutWriters: [String] {
    // The user has already chosen Warren's data if copying it back has begun.
    if record.isPartlyCopiedBack { return [] }
    guard record.hasDifferences else { return doubtsAboutImages }
    return ["Warren's containers had other settings than Docker's, and have written data"] + doubtsAboutImages
  }

  private var doubtsAboutImages: [String] {
    let updated = services.filter(hasRunAnotherImage).map(\.spec.name)
    let deleted = Set(record.dataMounts.keys).subtracting(services.map(\.spec.name)).sorted()
    return updated.map { "\($0) has run another image since the switch, whose data Docker's container may not read" }
      + deleted.map { "\($0) has been deleted, so it is not known which image has written its data" }
  }

  /// Whether the service's image has changed since the takeover. Even a rolled-back update may have altered the data.
  private func hasRunAnotherImage(_ service: Warren_V1_Service) -> Bool {
    if let name = record.imageNames?[service.spec.name], name != service.spec.task.container.image { return true }
    let pins = Set(service.imageDigests.values)
    // The record has no digest if the service had not started when the takeover finished. Older releases also did not
    // pin loaded images to a digest.
    guard let digest = record.imageDigests[service.spec.name] else {
      return pins.count > 1 || !pins.isSubset(of: originalDigests)
    }
    return service.imageDigests[service.revision] != digest || pins != [digest]
  }

  private func missingInDocker(_ what: String) -> WarrenError {
    WarrenError(
      .failedPrecondition,
      "Docker no longer has \(what); nothing was changed; create it again without starting it, with "
        + "'\(DockerClient.composeCommand) create' or 'docker create', and run '\(record.undoCommand)' again")
  }

  private func sync(from copy: Warren_V1_Volume) throws -> VolumeSync {
    guard let (original, node) = original(of: copy) else {
      guard let place = record.swarm?.volumes[copy.name] else { throw missingInDocker("volume \(copy.name)") }
      _ = try site.member(on: NodeID(place.node))
      throw WarrenError(
        .failedPrecondition,
        "Docker on node \(place.node) no longer has the original of volume \(copy.name); nothing was changed; "
          + "run 'docker volume create \(place.name)' there, and then '\(record.undoCommand) --keep warren'")
    }
    var sync = try site.sync(copy.name, from: site.directory(of: copy, on: node), to: original.mountpoint, on: node)
    if !restarted.isEmpty {
      sync.replacedFiles = "\(original.mountpoint).replaced-\(Int(Date().timeIntervalSince1970))"
    }
    return sync
  }

  /// Finds the Docker volume that a Warren volume was copied from. An anonymous volume is found through its container,
  /// because re-creating the container may have changed the volume's name.
  private func original(of copy: Warren_V1_Volume) -> (volume: DockerVolume, node: NodeID?)? {
    if let place = record.swarm?.volumes[copy.name] {
      return dockerVolume(place.name, on: NodeID(place.node)).map { ($0, NodeID(place.node)) }
    }
    guard copy.hasOwner else { return server.volume(copy.name).map { ($0, nil) } }
    let replicas = server.containers.filter { $0.serviceName == copy.owner.serviceName && !$0.isOneOff }
    let container = replicas.sorted(on: \.number).dropFirst(max(Int(copy.owner.slot) - 1, 0)).first
    return server.volume(container?.mounts.first { $0.target.normalisedPath == copy.owner.target }?.volume).map {
      ($0, nil)
    }
  }

  /// Throws if another stack or a one-off run uses Warren's copies. Docker's containers would miss its later writes.
  private func requireNoOtherUser() async throws {
    for volume in copies {
      guard let other = Set(volume.services).subtracting(services.map(\.spec.name)).min() else { continue }
      throw WarrenError(
        .failedPrecondition, "service \(other) uses volume \(volume.name) too; nothing was changed; delete that first")
    }
    let tasks = try await site.client.allTasks(service: "", currentOnly: false, site.options.callOptions)
    for task in try tasks.map(ClusterTask.init(wire:)) where task.isOneOff && !task.status.state.isTerminal {
      guard services.contains(where: { $0.id == task.serviceID.rawValue }) else { continue }
      throw WarrenError(
        .failedPrecondition, "a one-off command of \(task.serviceName) still runs; nothing was changed; wait for it")
    }
  }
}

extension Warren_V1_Service {
  /// The named volumes and the paths that the service's containers write to, each with its target.
  var dataMounts: [String] {
    spec.task.container.mounts.filter { !$0.readOnly && !$0.source.isEmpty }.map { "\($0.source) at \($0.target)" }
  }
}
