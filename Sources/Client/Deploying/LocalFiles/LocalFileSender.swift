package import ClientKit
import ClusterModel
import CommandKit
import Manifests
package import WarrenAPI
import WarrenProto

/// Uploads the local files that a project mounts by relative path into volumes in the cluster. It runs after a deploy's
/// dry run and before its commit.
package struct LocalFileSender {
  let client: WarrenClient
  let options: ClientSettings

  package init(client: WarrenClient, options: ClientSettings) {
    self.client = client
    self.options = options
  }

  /// Prints which local files a deploy would upload.
  /// - Parameter isText: if false, prints to standard error, because standard output is reserved for JSON or ids.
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
    // If an external object or an image is missing, the deploy will fail. Upload nothing, so as to leave no volumes.
    if plan.findings.contains(where: { [.missingExternal, .notBuilt].contains($0.kind) }) { return }
    let copies = try await self.copies(in: plan)
    // Check the files for all new volumes first, so that an oversized upload fails before anything is sent.
    for copy in copies where !copy.volume.hasData_p { try copy.checkFirstCopy() }
    for copy in copies {
      if copy.volume.hasData_p {
        Terminal.notes(try await update(copy, isDryRun: false))
      } else if !copy.roots.isEmpty {
        try await fill(copy)
        Terminal.notes(copy.roots.map { "\($0.path.origin.path) was copied to volume \(copy.volume.name)" })
        // Record which files were uploaded, so that the next deploy can tell what has changed. If this call fails, the
        // next deploy reports conflicts or the same error.
        _ = try? await client.syncFiles(LocalSnapshot(copy).sync, to: copy.volume.name, options.streamOptions)
      }
    }
  }

  /// Returns the volumes to upload to. Those with `--use-local` come first, since a failure there aborts the deploy.
  private func copies(in plan: ApplyPlan) async throws -> [LocalCopy] {
    var copies = LocalCopy.all(in: plan)
    for (index, copy) in copies.enumerated() where try await replacesDirectory(copy) {
      copies[index].volume.name += "-copy"
      copies[index].replacesDirectory = true
    }
    return copies.filter { !$0.forcedParts.isEmpty } + copies.filter(\.forcedParts.isEmpty)
  }

  /// Whether `--use-local` replaces a mounted host directory with this volume. If so, the volume needs a different
  /// name, because the directory stays registered under the usual name until the deploy is committed.
  private func replacesDirectory(_ copy: LocalCopy) async throws -> Bool {
    guard !copy.volume.hasData_p, copy.parts.contains(where: \.useLocal) else { return false }
    let records = try await client.allVolumes(paths: true, options.callOptions).volumes
    return records.contains { $0.name == copy.volume.name && !$0.path.isEmpty }
  }

  /// Uploads changed files to an existing volume. A failure is only a warning, unless `--use-local` was given.
  /// - Returns: the notes to print.
  private func update(_ copy: LocalCopy, isDryRun: Bool) async throws -> [String] {
    for part in copy.parts where part.useLocal && !part.hasContent {
      Terminal.warn(
        "\(part.path.origin.path) is missing or empty here, so --use-local leaves the cluster's files alone")
    }
    if copy.roots.isEmpty { return [] }
    // After a failover, this volume has the live data and the local files are out of date, so do not upload them.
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

  /// Creates the volume and uploads the local files into it, so that its first task does not see an empty volume.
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
