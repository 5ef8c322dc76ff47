package import ClientKit
import ClusterModel
import CommandKit
import Manifests
package import WarrenAPI
import WarrenProto

/// Sends this machine's files to the volumes that replace a project's relative paths. This happens between a deploy's
/// dry run and its commit.
package struct LocalFileSender {
  let client: WarrenClient
  let options: ClientSettings

  package init(client: WarrenClient, options: ClientSettings) {
    self.client = client
    self.options = options
  }

  /// Prints what `send` would do.
  /// - Parameter isText: false keeps standard output free for JSON or ids.
  func preview(_ plan: ApplyPlan, isText: Bool) async throws {
    for copy in try await copies(in: plan) {
      var notes: [String] = []
      if copy.volume.hasData_p {
        notes = try await update(copy, isDryRun: true)
      } else {
        try copy.checkFirstCopy()
        notes = copy.roots.map { "\($0.path.origin.path) would be copied to volume \(copy.volume.name)" }
      }
      if isText { for note in notes { Terminal.safeLine(note) } } else { Terminal.notes(notes) }
    }
  }

  package func send(_ plan: ApplyPlan) async throws {
    // A missing object or image will make the deploy fail, so send nothing: a failed deploy should create no volume.
    if plan.findings.contains(where: { [.missingExternal, .notBuilt].contains($0.kind) }) { return }
    let copies = try await self.copies(in: plan)
    // Check all first copies now, so that an oversized one fails the deploy before anything is sent.
    for copy in copies where !copy.volume.hasData_p { try copy.checkFirstCopy() }
    for copy in copies {
      if copy.volume.hasData_p {
        Terminal.notes(try await update(copy, isDryRun: false))
      } else if !copy.roots.isEmpty {
        try await fill(copy)
        Terminal.notes(copy.roots.map { "\($0.path.origin.path) was copied to volume \(copy.volume.name)" })
        // Record what was sent, as the base for later comparisons. If this call fails, the next deploy reports either
        // conflicts or the cause of the failure.
        _ = try? await client.syncFiles(LocalSnapshot(copy).sync, to: copy.volume.name, options.streamOptions)
      }
    }
  }

  /// Returns the plan's copies, starting with those that `--use-local` forces, because their failure ends the deploy.
  private func copies(in plan: ApplyPlan) async throws -> [LocalCopy] {
    var copies = LocalCopy.all(in: plan)
    for (index, copy) in copies.enumerated() where try await replacesDirectory(copy) {
      copies[index].volume.name += "-copy"
      copies[index].replacesDirectory = true
    }
    return copies.filter { !$0.forcedParts.isEmpty } + copies.filter(\.forcedParts.isEmpty)
  }

  /// Whether `--use-local` replaces a node's directory with this copy. The directory's record holds the volume name
  /// until the commit, so the copy needs another name.
  private func replacesDirectory(_ copy: LocalCopy) async throws -> Bool {
    guard !copy.volume.hasData_p, copy.parts.contains(where: \.useLocal) else { return false }
    let records = try await client.allVolumes(paths: true, options.callOptions).volumes
    return records.contains { $0.name == copy.volume.name && !$0.path.isEmpty }
  }

  /// Sends what has changed. When that is not possible, the deploy goes on with a warning, or fails with `--use-local`.
  /// - Returns: the notes to print.
  private func update(_ copy: LocalCopy, isDryRun: Bool) async throws -> [String] {
    for part in copy.parts where part.useLocal && !part.hasContent {
      Terminal.warn(
        "\(part.path.origin.path) is missing or empty here, so --use-local leaves the cluster's files alone")
    }
    if copy.roots.isEmpty { return [] }
    // After a failover the local files are a stale version of the data, so do not send them as changes.
    if copy.volume.labels["io.warren.path.promoted"] != nil, copy.forcedParts.isEmpty { return [] }
    do {
      let snapshot = try LocalSnapshot(copy)
      var sync = snapshot.sync
      sync.isDryRun = true
      var answer = try await client.syncFiles(sync, to: copy.volume.name, options.streamOptions)
      try copy.requireForcedParts(outside: answer.report.conflicts)
      if !isDryRun, answer.report.changesAnything {
        sync.isDryRun = false
        sync.contents = answer.report.written.filter { sync.files[$0]?.kind == .file }
        let contents = snapshot.bytes(of: sync.contents)
        answer = try await client.syncFiles(sync, contents: contents, to: copy.volume.name, options.streamOptions)
      }
      let messages = SyncMessages(answer, for: copy, files: sync.files, isDryRun: isDryRun)
      Terminal.warnings(messages.warnings)
      return messages.notes
    } catch let error as WarrenError where error.code != .cancelled {
      Terminal.warn(try copy.warning(for: error, isDryRun: isDryRun))
      return []
    }
  }

  /// Creates a volume with a copy of paths on this machine, before its first task can find it empty.
  private func fill(_ copy: LocalCopy) async throws {
    let volume = copy.volume
    try await LocalProgram.withTemporaryDirectory { directory in
      let archive = "\(directory)/seed.tar"
      try await LocalProgram.run("tar", copy.tarArguments(writingTo: archive), to: "copy \(copy.directory)")
      let create = Warren_V1_CreateVolumeRequest.with {
        $0.name = volume.name
        $0.labels = volume.labels
        $0.driver = "local"
        if volume.hasOrigin { $0.origin = volume.origin }
        $0.requestID = newRequestID()
      }
      do {
        _ = try await client.call { try await $0.createVolume(create, options: options.callOptions) }
      } catch let error as WarrenError where error.code == .alreadyExists {}
      let request = Warren_V1_ImportVolumeRequest.with {
        $0.name = volume.name
        $0.nodeID = volume.nodeID
      }
      _ = try await client.importVolume(request, from: try ArchiveFile(archive), options.streamOptions)
    }
  }
}
