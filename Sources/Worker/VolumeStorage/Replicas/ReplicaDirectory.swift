package import ClusterModel
import FileCopy
import Foundation
import SystemPackage

/// The directory that holds this node's copy of a standby group. Calls must not overlap, except for `replica(at:)`.
///
///     GROUP.replica/manifest.json     a `ReplicaManifest`
///     GROUP.replica/promoted.json     the manifest of the last promotion
///     GROUP.replica/incoming/ID/data
///     GROUP.replica/spare/ID/data
///     GROUP.replica/checked           a `SentIndex` of the entries that were found equal in both trees
///     GROUP.replica/ID.json           the volume's `sent.json`
///     GROUP.replica/carried           a stopped primary's `UnloggedFiles`
///
/// A tree (`incoming` or `spare`) is removed from the manifest before any write, and added back once synced to disk.
package struct ReplicaDirectory: Sendable {
  let path: String
  let directories: VolumeDirectories
  let copies: CopyStore
  let room: StandbyRoom
  /// Digests and other notes on large files. The caller keeps them from one transfer to the next.
  package var notes = TransferNotes()

  var manifestFile: String { "\(path)/manifest.json" }

  /// The stored manifest, corrected so that a tree that lacks the data of any volume or path is not listed as complete.
  var manifest: ReplicaManifest {
    var manifest = ReplicaManifest.read(manifestFile) ?? ReplicaManifest()
    guard var copy = manifest.copy, manifest.targets == nil else { return manifest }
    let ids = copy.contents.idsWithData
    let intact = ReplicaManifest.Tree.allCases.filter { tree in ids.allSatisfy { type(of: $0, in: tree) != nil } }
    if !intact.contains(.incoming) { manifest.token = nil }
    copy.trees = copy.trees.filter(intact.contains)
    if manifest.sound?.kept?.contents.idsWithData.contains(where: { type(of: $0, in: .spare) == nil }) == true {
      manifest.sound?.forget()
      copy.soundAt = nil
    }
    manifest.copy = copy.trees.isEmpty ? manifest.sound?.kept : copy
    return manifest
  }

  /// The replica's description; nil if it has no whole copy.
  /// - Parameter streamedUntil: the time of a standby server's tree, which the manifest has only now and then.
  package func replica(at now: NodeTime, streamedUntil: NodeTime? = nil) -> Replica? {
    let manifest = manifest
    guard var copy = manifest.copy else { return nil }
    // During a transfer the sound copy is the only whole one, and is still kept.
    if copy.trees == [.spare] { copy.soundAt = manifest.sound?.wayBack?.confirmedAt }
    guard let server = manifest.server, server.hasStreamed, copy.hasStreamed == true else {
      return copy.replica(at: now)
    }
    copy.confirmedAt = streamedUntil ?? copy.confirmedAt
    var replica = copy.replica(at: now)
    replica.walAge = replica.age
    replica.commits = server.commits
    return replica
  }

  /// Gets ready for a transfer.
  /// - Parameter keepsCopy: whether to copy the current data to the spare tree first, unless that keeps a `SoundCopy`.
  ///   Otherwise the transfer overwrites the only copy.
  /// - Returns: the token of the last transfer.
  package func begin(epoch: UInt64, keepsCopy: Bool, now: NodeTime) async throws -> UInt64? {
    try await finishPromotion()
    // A higher stored epoch means that the cluster was restored from a backup, so the replica may hold newer data than
    // the primary. Move it to the trash instead of overwriting it.
    if let copy = manifest.copy, copy.contents.epoch > epoch { try await retire(now: now) }
    var manifest = manifest
    guard keepsCopy, let copy = manifest.copy, !copy.trees.contains(.spare), manifest.sound?.kept == nil else {
      return manifest.token
    }
    try await save(manifest)
    try await makeSpare(of: copy.contents)
    try await checkSpare(of: copy.contents)
    manifest.copy?.trees.append(.spare)
    try await save(manifest)
    return manifest.token
  }

  /// Prepares the directory that receives one volume or path of the group.
  /// - Parameter group: the data ids of the whole group. The directories of other ids are removed.
  /// - Parameter seeds: older versions of the data that this node may have and can start from, keyed by data id.
  package func incomingTree(
    of id: String, name: String, sizeBytes: Int64, group: Set<String>, seeds: [String: ReplicaSeed]
  ) async throws -> IncomingTree {
    var manifest = manifest
    manifest.dropIncoming()
    try await save(manifest)
    // Reuse directories that an earlier copy stored under old ids. The rename fails harmlessly if the new id has data.
    for (id, seed) in seeds {
      rename(try directory(of: seed.dataID, in: .incoming), try directory(of: id, in: .incoming))
    }
    try await prune(.incoming, keeping: group)
    let directory = try directory(of: id, in: .incoming)
    try Self.makeDirectory(directory)
    if let seed = seeds[id], type(of: id, in: .incoming) == nil { try await fill(directory, from: seed) }
    let tree = OriginalData(ownPath: directory, name: name)
    let present = try await ThreadCancellation.run {
      try TreeUsage(of: try tree.open(), forbidding: FileStamp.Version.unknown.identity, $0).bytes(exceptOn: nil)
    }
    let needed = max(sizeBytes, 0) - Int64(present)
    let room = try room.bytes(besideCopyOf: manifest.copy?.replica(at: .now).sizeBytes ?? 0)
    if needed <= room { return IncomingTree(tree, notes: notes) }
    let advice = await directories.trash.advice() ?? "free some space or choose another node"
    throw WarrenError(
      .resourceExhausted,
      "no room for \(name): it needs \(ByteCount.text(needed)), and the disk is full after \(ByteCount.text(room)); "
        + advice)
  }

  /// The size of the data if it is stored twice, in `incoming` and `spare`; nil if either directory is empty.
  package var doubledBytes: Int64? {
    let isDoubled = ReplicaManifest.Tree.allCases.allSatisfy { !VolumeDirectories.names(in: "\(path)/\($0)").isEmpty }
    return isDoubled ? replica(at: .now)?.sizeBytes : nil
  }

  /// Deletes one of the two trees to free space. The replica stays complete. A sound copy exists nowhere else, so the
  /// newer tree goes instead.
  package func removeSecondTree() async throws {
    try await finishPromotion()
    var manifest = manifest
    if manifest.sound?.wayBack != nil { manifest.dropIncoming() } else { manifest.sound?.forget() }
    guard let trees = manifest.copy?.trees else { return }
    let isSpareKept = !trees.contains(.incoming)
    manifest.copy?.trees = [isSpareKept ? .spare : .incoming]
    if isSpareKept { manifest.token = nil }
    try await save(manifest)
    try await prune(isSpareKept ? .incoming : .spare, keeping: [])
  }

  package func setSyncBase(_ base: FileTree, of id: String) async throws {
    let file = try baseFile(of: id)
    try await BlockingExecutor.run {
      if FileTree.decoded(fromFile: file) != base { try replaceFile(file, with: JSONEncoder().encode(base)) }
    }
  }

  /// Ends a transfer, and syncs the result to disk.
  /// - Parameter contents: the description of the new copy. Pass nil if the received files are not a consistent
  ///   snapshot; the previous copy then remains the replica.
  /// - Parameter moment: the earliest time at which that snapshot can have been taken.
  package func commit(
    _ contents: ReplicaContents?, token: UInt64, moment: NodeTime, writers: WriterHealth = .healthy
  ) async throws {
    var manifest = manifest
    let old = manifest.copy
    let isUnchanged = old?.trees.contains(.incoming) == true
    manifest.token = token
    if let contents {
      try check(contents, replacing: old?.contents)
      var sound = manifest.sound ?? SoundCopy()
      manifest.replaced = replaced(of: sound.kept ?? old, by: contents, now: moment)
      if manifest.replaced != nil, let kept = sound.wayBack { manifest.replaced = Self.trashing(kept, now: moment) }
      // A former standby server's tree stays until the next one has streamed.
      sound.commit(after: old?.inSpare, while: old?.hasStreamed == true ? max(writers, .starting) : writers)
      if manifest.replaced != nil || sound.kept?.contents.epoch != contents.epoch { sound.forget() }
      manifest.sound = sound
      let isSame = isUnchanged && manifest.replaced == nil && old?.contents.idsWithData == contents.idsWithData
      manifest.copy = ReplicaManifest.Copy(
        contents: contents, trees: isSame ? old?.trees ?? [] : [.incoming],
        files: contents.idsWithData.filter { type(of: $0, in: .incoming) == S_IFREG }, confirmedAt: moment)
      if manifest.copy?.trees == [.incoming] { manifest.copy?.soundAt = sound.wayBack?.confirmedAt }
    }
    try Self.makeDirectory(path)
    if !isUnchanged { try await VolumeDirectories.syncFileSystem(of: path) }
    try Task.checkCancellation()
    try await save(manifest)
    // Discard the notes if `contents` is nil, because the files may have failed verification.
    if contents == nil { notes.discard() } else { notes.commit() }
    try await trashReplaced()
  }

  private func check(_ contents: ReplicaContents, replacing old: ReplicaContents?) throws {
    for (id, member) in contents.members {
      if member.sizeBytes == nil, old?.members[id]?.sizeBytes != nil {
        throw WarrenError(
          .dataLoss, "the data of \(member.name) is missing on its node, so the standby is kept; mount its disk")
      }
      if member.sizeBytes != nil, type(of: id, in: .incoming) == nil {
        throw WarrenError(
          .failedPrecondition, "\(member.name) is not a directory or a regular file; mount its directory instead")
      }
    }
  }

  private func makeSpare(of contents: ReplicaContents) async throws {
    do {
      try await mirror(contents, from: .incoming, to: .spare)
    } catch let error as WarrenError where error.code == .resourceExhausted {
      try await prune(.spare, keeping: [])
      throw WarrenError(
        error.code, "\(error.message); a standby takes twice the size of its data without reflinks; free some space")
    }
  }

  func mirror(_ contents: ReplicaContents, from source: ReplicaManifest.Tree, to target: ReplicaManifest.Tree)
    async throws
  {
    try await prune(target, keeping: contents.idsWithData)
    var originals: [String: OriginalData] = [:]
    for (id, member) in contents.members where member.sizeBytes != nil {
      let data = "\(try directory(of: id, in: source))/data"
      originals[try directory(of: id, in: target)] = OriginalData(ownPath: data, name: member.name)
    }
    try await copies.mirror(originals, patches: notes.patches)
  }

  func prune(_ tree: ReplicaManifest.Tree, keeping ids: Set<String>) async throws {
    let parent = "\(path)/\(tree.rawValue)"
    for name in VolumeDirectories.names(in: parent) where !ids.contains(name) {
      try await directories.discard("\(parent)/\(name)")
    }
  }

  /// Writes the manifest durably. Waits for the write even if the task is cancelled, so that two writes never overlap.
  func save(_ manifest: ReplicaManifest) async throws {
    try await BlockingExecutor.run {
      guard ReplicaManifest.read(manifestFile) != manifest else {
        // The file is up to date, but the daemon that renamed it into place may have been killed before syncing.
        return try VolumeDirectories.syncBlocking([path])
      }
      try Self.makeDirectory(path)
      try manifest.write(to: manifestFile)
    }
  }

  func directory(of id: String, in tree: ReplicaManifest.Tree) throws -> String {
    _ = try directories.path(id)
    return "\(path)/\(tree.rawValue)/\(id)"
  }

  func baseFile(of id: String) throws -> String {
    _ = try directories.path(id)
    return "\(path)/\(id).json"
  }

  /// The file type of the data `id` in `tree`, or nil unless it is a directory or a regular file. A symbolic link is
  /// refused, because it would let a container mount any path of the node.
  func type(of id: String, in tree: ReplicaManifest.Tree) -> UInt32? {
    guard let parent = try? Inode(open(try directory(of: id, in: tree), Inode.pathOnly | O_CLOEXEC)),
      let type = try? FileStamp(MirrorPass.topName, in: parent)?.type
    else { return nil }
    return type == S_IFDIR || type == S_IFREG ? type : nil
  }

  /// Makes a directory and its missing parents, accessible only to root.
  static func makeDirectory(_ path: String) throws {
    if access(path, F_OK) == 0 { return }
    try makeDirectory(FilePath(path).removingLastComponent().string)
    if mkdir(path, 0o700) != 0, errno != EEXIST { throw Errno(rawValue: errno) }
  }
}
