import CLinux
import ClusterModel
import FileCopy
import Glibc
import SystemPackage

/// The copy of one volume or path: `data` and its `index`, in a directory that only root can enter. All calls block.
///
/// The index is durably removed before the copy changes, and written only after the copy is synced. So after a crash at
/// any step, the index is either correct or missing.
struct KeptCopy: Sendable {
  /// The additional disk space and inodes that an update of the copy needs.
  struct Growth {
    var bytes: Int
    var files: Int
    /// The size of the whole copy, without the blocks that it shares with the original.
    var totalBytes: Int
  }

  let original: OriginalData
  /// The lock on the copy's directory. Held here so that it lasts while a thread writes, even after cancellation.
  let claim: CopyClaim
  private var index: CopyIndex
  private var active = ActiveEntries()
  /// See `MirrorPass.hasDeferred`.
  private(set) var hasDeferred = false
  private let patches: [FileStamp.Identity: FilePatch]
  private var hasChanged = false

  /// Roughly how many files and directories are unlikely to change, and so can be skipped during a freeze.
  var inactiveCount: Int { max(index.versions.count - active.count, 0) }

  private var indexFile: String { "\(claim.path)/index" }

  init(of original: OriginalData, claim: CopyClaim, patches: [FileStamp.Identity: FilePatch] = [:]) {
    self.original = original
    self.claim = claim
    self.patches = patches
    index = CopyIndex(file: "\(claim.path)/index")
  }

  func growth(_ cancellation: ThreadCancellation) throws -> Growth {
    do {
      let directory = try claim.openDirectory()
      let own = try FileStamp(directory).version.identity
      let shared = try FileContents.supportsReflinks(in: claim.path) ? own.device : nil
      let wanted = try TreeUsage(of: try original.open(), forbidding: own, cancellation)
      let present = try TreeUsage(of: try directory.entry(MirrorPass.topName), forbidding: own, cancellation)
      return Growth(
        bytes: max(wanted.bytes(exceptOn: shared) - present.bytes(exceptOn: nil), 0),
        files: max(wanted.files - present.files, 0), totalBytes: wanted.bytes(exceptOn: shared))
    } catch let error as Errno { throw failure(error, at: []) }
  }

  /// Updates the copy with one walk of the original. Returns whether any entry had to be compared or copied.
  mutating func update(_ scope: MirrorPass.Scope, trust: StampTrust, _ cancellation: ThreadCancellation) throws -> Bool
  {
    var position: [RawPath] = []
    do {
      var pass = MirrorPass(
        in: try claim.openDirectory(), previous: index, active: active, scope: scope, trust: trust,
        cancellation: cancellation
      ) { [self] in
        if !hasChanged { try removeIndex() }
      }
      pass.patches = patches
      defer { position = pass.path }
      try pass.run(from: try original.open())
      index = pass.index
      active = pass.active
      hasDeferred = pass.hasDeferred
      hasChanged = hasChanged || pass.changes > 0
      return pass.changes > 0
    } catch let error as Errno { throw failure(error, at: position) }
  }

  /// Checks the entries that an `activeEntries` pass skipped, and adds the unchanged ones to the index.
  /// - Parameter earlier: the state of this copy before that pass.
  /// - Returns: whether any skipped entry has changed.
  mutating func checkSkippedEntries(since earlier: KeptCopy, _ cancellation: ThreadCancellation) throws -> Bool {
    do {
      guard let top = try SkippedEntryCheck.directory(try claim.openDirectory().entry(MirrorPass.topName)) else {
        return false
      }
      var check = SkippedEntryCheck(beforeFreeze: earlier.index, visited: index, cancellation: cancellation)
      try check.checkEntries(of: top, against: try SkippedEntryCheck.directory(try original.open()))
      index = check.index
      return check.foundChange
    } catch let error as Errno { throw failure(error, at: []) }
  }

  func saveIndex() throws {
    guard hasChanged else { return }
    let code = clinux_sync_file_system(claim.path)
    if code != 0 { throw failure(Errno(rawValue: code), at: []) }
    // Ignore a failed write: without an index, the next copy only takes longer.
    try? index.write(to: indexFile)
  }

  private func removeIndex() throws {
    if unlink(indexFile) != 0, errno != ENOENT { throw Errno(rawValue: errno) }
    try VolumeDirectories.syncBlocking([claim.path])
  }

  private func failure(_ error: Errno, at position: [RawPath]) -> WarrenError {
    if error == .noSpace || error == .diskQuotaExceeded {
      return WarrenError(.resourceExhausted, "no room for a copy of \(original.name): the node's disk is nearly full")
    }
    let file = ([original.path] + position.dropFirst().map(\.text)).joined(separator: "/").clipped(toBytes: 300)
    let reason =
      switch error {
      case .deadlock: "contains Warren's own volumes; name a directory below it"
      case .fileNameTooLong: "is more than \(Inode.mostDepth) directories deep; remove or move it"
      default: "failed with: \(error.description.lowercased()); check it and the node's disk"
      }
    return WarrenError(.failedPrecondition, "cannot copy \(original.name); \(file.quoted) \(reason)")
  }
}
