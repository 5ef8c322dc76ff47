import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Foundation
import ProgramSupport
import WarrenAPI
import WarrenProto

/// Returns a group of stacks to Docker, with everything that Warren's containers have written.
///
/// Every way back is this one: after a failure, after Ctrl-C, in the run after a crash, and `warren takeover --undo`.
/// No signal ends it, and each step can be repeated. Where both sides may hold writes, it changes nothing and leaves
/// the choice to the user.
package struct TakeoverUndo {
  /// The side whose volumes Docker goes on with.
  package enum Side: String, CaseIterable, Sendable { case warren, docker }

  /// The user's choice. Without one, the data of Warren is taken back if that is known to be safe.
  package var keeps: Side?
  private var record: TakeoverRecord
  private let site: TakeoverSite

  package init(_ record: TakeoverRecord, at site: TakeoverSite) {
    self.record = record
    self.site = site
  }

  private var command: String { "warren takeover --undo \(record.name)" }

  /// - Returns: what it has done, for people.
  /// - Throws: an error that says which side runs now, and what to do next.
  package mutating func run() async throws -> String {
    let syncs: [VolumeSync]
    do { syncs = try await volumesToCopyBack() } catch {
      throw WarrenError(.failedPrecondition, "the takeover of \(record.title) is not undone; \(Self.text(error))")
    }
    if !syncs.isEmpty { try await copyBack(syncs) }
    let result: (text: String, isAsBefore: Bool)
    let trash: String
    do {
      record.stage = .restarting
      // A full disk must not keep Docker's containers stopped.
      try? site.records.write(record)
      if record.hasDeployed { try await deleteStacks() }
      result = try await DockerRecovery(record: record, site: site).run()
      trash = try await deleteCopies()
    } catch {
      throw WarrenError(
        .failedPrecondition,
        "the way back for \(record.title) has not ended; \(Self.text(error)); then run '\(command)' again")
    }
    let text = result.text + (syncs.isEmpty ? "" : ", with the data that Warren's containers wrote") + trash
    guard result.isAsBefore else { throw WarrenError(.failedPrecondition, text) }
    return text
  }

  private static func text(_ error: any Error) -> String { WarrenError.message(of: error) }

  /// Decides whose data counts, and changes nothing.
  /// - Returns: empty if Docker's volumes stay as they are.
  package func volumesToCopyBack() async throws -> [VolumeSync] {
    guard record.hasDeployed, record.stage != .restarting else { return [] }
    let server = try await site.docker.server()
    let restarted = try await site.restartedContainers(since: record)
    let services = try await site.services(of: record.stacks)
    let volumes = try await site.volumes()
    let copies = record.copies(among: volumes).filter { $0.options.isEmpty }
    try await requireNoOtherUser(of: copies, besides: services)
    if keeps == .docker {
      guard record.isPartlyCopiedBack, restarted.isEmpty else { return [] }
      throw WarrenError(.dataLoss, "Docker's volumes were partly overwritten by an earlier try; use --keep warren")
    }
    if let deleted = record.volumes.first(where: { name in !volumes.contains { $0.name == name } }), keeps == nil {
      throw WarrenError(
        .failedPrecondition,
        "Warren no longer has volume \(deleted), so Docker would go on with its data from before the switch; nothing "
          + "was changed; bring it back with 'warren volume undelete \(deleted)', or accept that with --keep docker")
    }
    let syncs = try copies.map { try sync(from: $0, to: server, savesReplacedFiles: !restarted.isEmpty) }
    if let gone = record.containers.first(where: { known in !server.containers.contains { $0.id == known.id } }) {
      throw refusal("Docker no longer has the container \(gone.name)")
    }
    if keeps == .warren { return syncs }
    var isUnchanged = !record.isPartlyCopiedBack
    for sync in syncs where isUnchanged { isUnchanged = try await !sync.hasChanged(since: record.switchedAtSeconds) }
    if isUnchanged, !restarted.isEmpty { return [] }
    guard let doubt = doubt(restarted: restarted, isUnchanged: isUnchanged, services, volumes) else { return syncs }
    let resume =
      record.stage == .deploying && restarted.isEmpty ? ", or go on with 'warren takeover \(record.name)'" : ""
    throw WarrenError(
      .failedPrecondition,
      "\(doubt); nothing was changed; choose the data to go back with: '\(command) --keep warren' "
        + "or '\(command) --keep docker'\(resume)")
  }

  /// Why Docker's containers might be worse off with Warren's data than with their own.
  private func doubt(
    restarted: [String], isUnchanged: Bool, _ services: [Warren_V1_Service], _ volumes: [Warren_V1_Volume]
  ) -> String? {
    if !restarted.isEmpty {
      return "Docker's \(restarted.joined(separator: ", ")) has run since the switch, so both sides may have new data"
    }
    let names = Set(services.map(\.spec.name))
    let extra = volumes.first {
      $0.hasData_p && $0.options.isEmpty && !record.volumes.contains($0.name) && !names.isDisjoint(with: $0.services)
    }
    if let extra { return "volume \(extra.name) did not come from Docker, so its data would stay in Warren" }
    // The user has already chosen Warren's data if copying it back has begun.
    if isUnchanged || record.isPartlyCopiedBack { return nil }
    if record.hasDifferences { return "Warren's containers were set up otherwise than Docker's, and have written data" }
    let updated = services.first { service in
      record.imageDigests[service.spec.name].map { $0 != service.imageDigests[service.revision] } ?? false
    }
    return updated.map { "\($0.spec.name) runs another image now, whose data Docker's container may not read" }
  }

  private func refusal(_ reason: String) -> WarrenError {
    WarrenError(
      .failedPrecondition,
      "\(reason), so Warren's data cannot go back; nothing was changed; save it with 'warren volume export', "
        + "and leave Warren without it with '\(command) --keep docker'")
  }

  private func sync(from copy: Warren_V1_Volume, to server: DockerServer, savesReplacedFiles: Bool) throws -> VolumeSync
  {
    guard let original = server.volumes.first(where: copy.isCopy) else {
      throw refusal("Docker no longer has volume \(copy.name)")
    }
    var sync = VolumeSync(source: try site.directory(of: copy), destination: original.mountpoint, title: copy.name)
    if savesReplacedFiles {
      sync.replacedFiles = "\(original.mountpoint).replaced-\(Int(Date().timeIntervalSince1970))"
    }
    return sync
  }

  /// Another stack would go on writing to a volume that Docker's containers no longer see, and so would a run.
  private func requireNoOtherUser(of copies: [Warren_V1_Volume], besides services: [Warren_V1_Service]) async throws {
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

  /// Warren's services are only stopped, so that they can serve again if the copy fails.
  private mutating func copyBack(_ syncs: [VolumeSync]) async throws {
    let stage = record.stage == .undoing ? .deploying : record.stage
    let services = try await site.services(of: record.stacks).filter { !$0.deleting }
    if record.stage != .undoing { record.runningServices = services.filter { !$0.control.stopped }.map(\.spec.name) }
    var control = ServiceControlCall(client: site.client, options: site.options, untilStarted: true)
    control.endsOnSignal = false
    do {
      try await site.stopDocker(&record)
      record.stage = .undoing
      record.isPartlyCopiedBack = true
      try site.records.write(record)
      for sync in syncs { try await sync.copyLive() }
      if !services.isEmpty { try await control.run(.stop, on: services.map(\.spec.name)) }
      Terminal.note("✓ Warren's containers stopped")
      for sync in syncs {
        try await sync.finish(changedSince: record.switchedAtSeconds, scratch: site.scratch)
        Terminal.safeNote("✓ Copied back and verified: volume \(sync.title)")
        if let path = sync.replacedFiles { Terminal.notes(["the files that this replaced in Docker are in \(path)"]) }
      }
      record.isPartlyCopiedBack = false
    } catch {
      record.stage = stage
      try? site.records.write(record)
      let names = record.runningServices.filter { name in services.contains { $0.spec.name == name } }
      let isServing = names.isEmpty ? false : (try? await control.run(.start, on: names)) != nil
      throw WarrenError(
        .failedPrecondition,
        "the takeover of \(record.title) is not undone; \(Self.text(error)); Warren has all the data, and its "
          + "containers \(isServing ? "run again" : "may be stopped"); do not start Docker's, whose volumes are "
          + "incomplete; correct that, and run '\(command)'")
    }
  }

  private func deleteStacks() async throws {
    let deployed = Set(try await site.services(of: record.stacks).compactMap(\.stack)).sorted()
    if deployed.isEmpty { return }
    for started in try await site.client.deleteStacks(deployed, withVolumes: false, site.options.callOptions) {
      // The limit of the deploy may be too short for a container to stop.
      try await OperationWait(client: site.client, timeout: .seconds(600)).followInTime(started).requireSuccess()
    }
  }

  /// Copies that stayed would later be taken for the current data.
  /// - Returns: the end of the result's sentence.
  private func deleteCopies() async throws -> String {
    let client = site.client
    let options = site.options.callOptions
    let volumes = record.copies(among: try await site.volumes()).filter(\.services.isEmpty)
    for volume in volumes { _ = try await client.deleteVolume(volume, now: !record.hasDeployed, options) }
    for network in try await client.allNetworks(options)
    where record.networks.contains(network.name) && network.services.isEmpty {
      _ = try await client.deleteNetwork(network, options)
    }
    try site.records.remove(record)
    let isInTrash = record.hasDeployed && volumes.contains { $0.options.isEmpty }
    return isInTrash ? "; Warren's volumes are in the trash: 'warren volume list --deleted'" : ""
  }
}
