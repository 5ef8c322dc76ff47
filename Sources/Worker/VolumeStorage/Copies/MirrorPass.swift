import CLinux
import FileCopy
import Glibc
import SystemPackage

/// One walk that makes a copy equal to its original. All calls block.
///
/// The original may change meanwhile. Each step opens one entry of an already open directory and follows no symbolic
/// link, so a container cannot redirect the walk outside its own data.
struct MirrorPass {
  static let topName = RawPath("data".utf8)

  enum Scope {
    case everything
    /// Skips the contents of large files that were copied before and are still changing.
    case exceptBusyFiles
    /// In an unchanged directory, visits only the `ActiveEntries`. A `SkippedEntryCheck` must follow the pass.
    case activeEntries
  }

  private struct FirstLink {
    var path: [RawPath]
    var inode: UInt64
  }

  private let directory: Inode
  private let previous: CopyIndex
  private let scope: Scope
  private var trust: StampTrust
  private let cancellation: ThreadCancellation
  private let beforeFirstChange: () throws -> Void
  private var firstLinks: [FileStamp.Identity: FirstLink] = [:]
  /// The number of entries seen so far that are likely to change again (active). If the count grows while a directory
  /// is walked, that directory is marked active too.
  private var activeCount = 0

  private(set) var index = CopyIndex()
  private(set) var active: ActiveEntries
  /// Whether the pass skipped the contents of a file because of `Scope.exceptBusyFiles`.
  private(set) var hasDeferred = false
  /// Known changes to the originals, which make comparing those files unnecessary.
  var patches: [FileStamp.Identity: FilePatch] = [:]
  /// The number of entries that had to be compared or copied, because the index did not show them as unchanged.
  private(set) var changes = 0
  /// The path of the current entry, below `directory`. After an error it names the entry that failed.
  private(set) var path: [RawPath] = []

  /// - Parameter directory: holds the copy, under `topName`.
  init(
    in directory: Inode, previous: CopyIndex, active: ActiveEntries, scope: Scope, trust: StampTrust,
    cancellation: ThreadCancellation, beforeFirstChange: @escaping () throws -> Void
  ) {
    self.directory = directory
    self.previous = previous
    self.active = active
    self.scope = scope
    self.trust = trust
    self.cancellation = cancellation
    self.beforeFirstChange = beforeFirstChange
  }

  /// The names to copy: all except the staging directories that a restore puts beside the data.
  static func copiedNames(in directory: Inode) throws -> Set<RawPath> {
    Set(try directory.names().filter { !StagedPath.isStaging($0) })
  }

  mutating func run(from original: Inode) throws {
    path = [Self.topName]
    if scope != .activeEntries { index.versions.reserveCapacity(previous.versions.count) }
    try mirror(original, as: Self.topName, in: directory)
  }

  private mutating func mirror(_ original: Inode, as name: RawPath, in parent: Inode) throws {
    let now = Int(clinux_realtime())
    let stamp = try FileStamp(original)
    if try keepsUnchanged(stamp, as: name, in: parent) { return }
    if let first = firstLink(of: stamp) { return try link(first, as: name, in: parent) }
    let before = changes
    let copy = try reusable(name, in: parent, for: original, stamp) ?? create(name, in: parent, for: original, stamp)
    let inode = try FileStamp(copy).inode
    let isReused = changes == before
    let isCurrent = isReused && previous.versions[inode] == stamp.version
    if !isCurrent { try noteChange() }
    let isTrusted = try isCurrent || trust.settle(original, stamp, at: now)
    if !isTrusted || (!isCurrent && previous.versions[inode] != nil) { activeCount += 1 }
    if stamp.type == S_IFDIR { try mirrorEntries(of: original, in: copy, inode: inode, isCurrent: isCurrent) }
    if stamp.type == S_IFREG {
      let contents = try FileContents(of: original, to: copy, cancellation: cancellation)
      let copied = isReused ? previous.versions[inode] ?? .unknown : nil
      try update(contents, to: stamp.version, from: copied, isTrusted: isTrusted)
    }
    if changes != before { try FileAttributes.copy(of: original, stamp, to: copy) }
    record(stamp, at: inode, isTrusted: isTrusted)
  }

  /// - Parameter copied: the version of the original that the copy currently holds; nil if the copy is new.
  private mutating func update(
    _ contents: FileContents, to version: FileStamp.Version, from copied: FileStamp.Version?, isTrusted: Bool
  ) throws {
    if let patch = patches[version.identity], patch.from == copied, patch.to == version {
      return try contents.update(only: patch.ranges)
    }
    let isBusy = !isTrusted && copied != nil && version.size >= FileContents.largeFileBytes
    let isDeferred = isBusy && scope == .exceptBusyFiles
    if isDeferred { hasDeferred = true }
    try contents.update(only: isDeferred ? [] : nil, inParallel: trust.isUnderFreeze)
  }

  /// - Parameter inode: the inode number of `copy`.
  /// - Parameter isCurrent: whether the directory's list of entries is unchanged since the previous pass.
  private mutating func mirrorEntries(of original: Inode, in copy: Inode, inode: UInt64, isCurrent: Bool) throws {
    if path.count > Inode.mostDepth { throw Errno.fileNameTooLong }
    let names: Set<RawPath>
    if scope == .activeEntries, isCurrent {
      names = active.names(in: inode)
    } else {
      names = try Self.copiedNames(in: original)
      for name in try copy.names() where !names.contains(name) { try remove(name, in: copy) }
    }
    for name in names {
      try cancellation.check()
      path.append(name)
      let activeBefore = activeCount
      let isUnchanged = try FileStamp(name, in: original).map { try keepsUnchanged($0, as: name, in: copy) } ?? false
      if !isUnchanged {
        if let entry = try original.entry(name) {
          try mirror(entry, as: name, in: copy)
        } else {
          try remove(name, in: copy)
        }
      }
      if activeCount != activeBefore { active.insert(name, in: inode) }
      path.removeLast()
    }
  }

  /// Returns whether a file's copy is up to date, and if so adds the file to the index. Most of a walk's time is spent
  /// here, so this method opens no file.
  private mutating func keepsUnchanged(_ stamp: FileStamp, as name: RawPath, in parent: Inode) throws -> Bool {
    guard stamp.type != S_IFDIR else { return false }
    // The index is keyed by inode, so all hard links to a file must be visited together. Always mark them as active.
    if stamp.links > 1 { activeCount += 1 }
    guard let copy = try FileStamp(name, in: parent) else { return false }
    if let first = firstLink(of: stamp) { return first.inode == copy.inode }
    guard index.versions[copy.inode] == nil, previous.versions[copy.inode] == stamp.version else { return false }
    record(stamp, at: copy.inode, isTrusted: true)
    return true
  }

  private func firstLink(of stamp: FileStamp) -> FirstLink? {
    stamp.links > 1 && stamp.type != S_IFDIR ? firstLinks[stamp.version.identity] : nil
  }

  private mutating func record(_ stamp: FileStamp, at inode: UInt64, isTrusted: Bool) {
    index.versions[inode] = isTrusted ? stamp.version : .unknown
    guard stamp.links > 1, stamp.type != S_IFDIR else { return }
    firstLinks[stamp.version.identity] = FirstLink(path: path, inode: inode)
  }

  private func reusable(_ name: RawPath, in parent: Inode, for original: Inode, _ stamp: FileStamp) throws -> Inode? {
    guard let copy = try parent.entry(name) else { return nil }
    let present = try FileStamp(copy)
    guard present.type == stamp.type, present.deviceNumber == stamp.deviceNumber else { return nil }
    // Do not reuse this inode if it already holds the copy of another file, as happens after a hard link is split.
    if index.versions[present.inode] != nil { return nil }
    if stamp.type == S_IFLNK, try copy.linkTarget() != original.linkTarget() { return nil }
    return copy
  }

  private mutating func create(
    _ name: RawPath, in parent: Inode, for original: Inode, _ stamp: FileStamp
  ) throws -> Inode {
    try remove(name, in: parent)
    try CopyRoom(on: parent.descriptor).requireReserve()
    switch stamp.type {
    case S_IFDIR: try Errno.check(mkdirat(parent.descriptor, name.cString, 0o700))
    case S_IFLNK: try Errno.check(symlinkat(try original.linkTarget().cString, parent.descriptor, name.cString))
    default: try Errno.check(mknodat(parent.descriptor, name.cString, stamp.type | 0o600, dev_t(stamp.deviceNumber)))
    }
    return try Self.existing(name, in: parent)
  }

  private mutating func link(_ first: FirstLink, as name: RawPath, in parent: Inode) throws {
    try remove(name, in: parent)
    let target = try first.path.reduce(directory) { try Self.existing($1, in: $0) }
    try withExtendedLifetime(target) {
      try Errno.check(linkat(AT_FDCWD, target.path, parent.descriptor, name.cString, AT_SYMLINK_FOLLOW))
    }
  }

  private mutating func remove(_ name: RawPath, in parent: Inode) throws {
    try noteChange()
    if unlinkat(parent.descriptor, name.cString, 0) == 0 || errno == ENOENT { return }
    guard errno == EISDIR else { throw Errno(rawValue: errno) }
    let inner = try Self.existing(name, in: parent)
    for entry in try inner.names() { try remove(entry, in: inner) }
    try Errno.check(unlinkat(parent.descriptor, name.cString, AT_REMOVEDIR))
  }

  private mutating func noteChange() throws {
    try cancellation.check()
    if changes == 0 { try beforeFirstChange() }
    changes += 1
  }

  private static func existing(_ name: RawPath, in directory: Inode) throws -> Inode {
    guard let entry = try directory.entry(name) else { throw Errno.noSuchFileOrDirectory }
    return entry
  }
}
