import ClientKit
import ClusterModel
import CommandKit
import Deploying
import WarrenAPI
import WarrenProto

/// Returns a group of stacks to Docker, with everything that Warren's containers have written.
///
/// Every undo uses this type: after a failure, Ctrl-C or a crash, and for `warren takeover --undo`. Signals do not
/// interrupt it, and each step can be repeated. If both Docker and Warren may have new data, the undo changes nothing
/// and asks the user to choose.
package struct TakeoverUndo {
  /// Whose data Docker's containers use after the undo.
  package enum Side: String, CaseIterable, Sendable { case warren, docker }

  /// The side that the user chose. If nil, Warren's data is copied back when that is known to be safe.
  package var keeps: Side?
  /// Whether the undo follows a failed takeover, rather than the user's request.
  var isAutomatic = false
  private var record: TakeoverRecord
  private let site: TakeoverSite

  package init(_ record: TakeoverRecord, at site: TakeoverSite) {
    self.record = record
    self.site = site
  }

  /// - Returns: a description of what was done.
  /// - Throws: an error that says which side runs now, and what to do next.
  package mutating func run() async throws -> String {
    let syncs: [VolumeSync]
    do { syncs = try await volumesToCopyBack() } catch { throw await refusal(because: Self.text(error)) }
    if !syncs.isEmpty { try await copyBack(syncs) }
    let result: (text: String, isAsBefore: Bool)
    let trash: String
    do {
      record.stage = .restarting
      // Ignore a failed write: a full disk must not keep Docker's containers stopped.
      try? await site.records.write(record)
      if record.hasDeployed { try await deleteStacks() }
      if let swarm = site.swarm {
        result = try await SwarmRecovery(record: record, swarm: swarm).run()
      } else {
        result = try await DockerRecovery(record: record, site: site).run()
      }
      // Ignore a failure: a leftover image only makes the next takeover warn.
      try? await removePulledImages()
      trash = try await deleteCopies()
    } catch {
      throw WarrenError(
        .failedPrecondition,
        "the way back for \(record.title) has not ended; \(Self.text(error)); then run '\(record.undoCommand)' again")
    }
    let text = result.text + (syncs.isEmpty ? "" : ", with the data that Warren's containers wrote") + trash
    guard result.isAsBefore else { throw WarrenError(.failedPrecondition, text) }
    return text
  }

  private func refusal(because reason: String) async -> WarrenError {
    var parts = ["the takeover of \(record.title) is not undone", reason]
    if record.stage == .deploying, (try? await site.restartedContainers(since: record))?.isEmpty == true {
      parts.insert("Docker's containers are stopped, so nothing serves in place of those that failed in Warren", at: 1)
    }
    if record.stage == .deploying, !reason.contains(record.undoCommand) {
      parts.append("to start Docker's containers, run '\(record.undoCommand)' after that")
    }
    return WarrenError(.failedPrecondition, parts.joined(separator: "; "))
  }

  private static func text(_ error: any Error) -> String { WarrenError.message(of: error) }

  /// Decides which volumes to copy back, without changing anything.
  /// - Returns: an empty list if Docker's volumes stay as they are.
  package mutating func volumesToCopyBack() async throws -> [VolumeSync] {
    guard record.hasDeployed, record.stage != .restarting else { return [] }
    let decision = try await UndoDecision(record, at: site)
    record = decision.record
    if keeps == .docker {
      Terminal.warnings(decision.dataInPlace.map { "Docker has no copy of \($0.title), which is used as it is now" })
    }
    return try await decision.volumesToCopyBack(keeping: keeps, isAutomatic: isAutomatic)
  }

  /// Copies the data back. Warren's services are stopped but not deleted, so they can serve again if the copy fails.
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
      try await site.records.write(record)
      for sync in syncs { try await sync.copyLive() }
      if !services.isEmpty { try await control.run(.stop, on: services.map(\.spec.name)) }
      Terminal.note("✓ Warren's containers stopped")
      try await syncs.finish(changedSince: record.switchedAtSeconds) { sync in
        Terminal.safeNote("✓ Copied back and verified: volume \(sync.title)")
        if let path = sync.replacedFiles { Terminal.notes(["the files that this replaced in Docker are in \(path)"]) }
      }
      record.isPartlyCopiedBack = false
    } catch {
      record.stage = stage
      try? await site.records.write(record)
      let names = record.runningServices.filter { name in services.contains { $0.spec.name == name } }
      let isServing = names.isEmpty ? false : (try? await control.run(.start, on: names)) != nil
      throw WarrenError(
        .failedPrecondition,
        "the takeover of \(record.title) is not undone; \(Self.text(error)); Warren has all the data, and its "
          + "containers \(isServing ? "run again" : "may be stopped"); do not start Docker's, whose volumes are "
          + "incomplete; correct that, and run '\(record.undoCommand)'")
    }
  }

  private func deleteStacks() async throws {
    let deployed = Set(try await site.services(of: record.stacks).compactMap(\.stack)).sorted()
    if deployed.isEmpty { return }
    for started in try await site.client.deleteStacks(deployed, withVolumes: false, site.options.callOptions) {
      // Use a fixed timeout, since the timeout given for the deploy may be too short for a container to stop.
      try await OperationWait(client: site.client, timeout: .seconds(600)).followInTime(started).requireSuccess()
    }
  }

  /// Removes the images that updates have pulled under the stacks' tags, unless something else needs them. Otherwise
  /// the next takeover would find a newer image under each tag, and would have to give Docker's image another name.
  /// Loaded and built images stay, because they cannot be pulled again.
  private func removePulledImages() async throws {
    guard record.swarm == nil, let names = record.imageNames?.values else { return }
    let inventory = await ImageInventory(of: site.nodes, site.client)
    let pulled = Set(names).flatMap(inventory.copies).filter { !$0.hasRecordedAt }
    if pulled.isEmpty { return }
    let request = Warren_V1_PruneImagesRequest.with {
      $0.allNodes = true
      $0.dryRun = true
    }
    let unused = try await site.client.call { [site] in
      try await $0.pruneImages(request, options: site.options.callOptions)
    }.images
    let removable = pulled.filter { copy in
      unused.contains { $0.nodeID == copy.nodeID && $0.reference == copy.reference }
    }
    _ = try await site.client.removeImages(removable, site.options.callOptions)
  }

  /// Deletes Warren's copies of the volumes, which a user could later mistake for current data.
  /// - Returns: a clause to append to the result's message.
  private func deleteCopies() async throws -> String {
    let client = site.client
    let options = site.options.callOptions
    let volumes = record.copies(among: try await site.volumes()).filter(\.services.isEmpty)
    for volume in volumes { _ = try await client.deleteVolume(volume, now: !record.hasDeployed, options) }
    for network in try await client.allNetworks(options)
    where record.networks.contains(network.name) && network.services.isEmpty {
      _ = try await client.deleteNetwork(network, options)
    }
    for name in record.swarm?.secrets ?? [] {
      // Ignore a failure: another stack may use it by now.
      _ = try? await client.deleteSecret(name.isConfig ? .config : .secret, name.name, options)
    }
    try await site.records.remove(record)
    let isInTrash = record.hasDeployed && volumes.contains { $0.options.isEmpty }
    return isInTrash ? "; Warren's volumes are in the trash: 'warren volume list --deleted'" : ""
  }
}
