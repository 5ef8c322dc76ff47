import ClusterModel
import Foundation
import Manifests
import ProgramSupport

/// How the checkout's files differ from a commit. The index has the version of each file that was last deployed.
struct LiveTree {
  struct Change: Codable, Equatable, Sendable {
    var old: Git.Entry?
    var new: Git.Entry?
    /// Whether a deletion changes only the index, as `git rm --cached` does.
    var keepsFile = false

    var writesFile: Bool { new?.isSubmodule == false }
    /// False for a submodule, of which a pass changes only the entry in the index.
    var touchesFile: Bool { writesFile || old?.isSubmodule == false && !keepsFile }
  }

  /// Why a file cannot be changed unattended.
  struct Obstacle {
    let path: String
    let reason: String
    /// Whether the owner's consent removes it.
    let yieldsToConsent: Bool
  }

  struct Inspection {
    var obstacles: [Obstacle] = []
    /// The `FileSwitch.stamp` of each file whose content git holds.
    var stamps: [String: String] = [:]
  }

  let git: Git
  /// The commit's entries.
  let tracked: [String: Git.Entry]
  /// The changes that would give the checkout the commit's files, by path.
  private(set) var pending: [String: Change] = [:]
  /// The paths of which the owner has staged a version that no remote has had.
  private(set) var drafts: Set<String> = []

  init(at target: Git.Commit, _ git: Git) async throws {
    self.git = git
    tracked = try await git.entries(at: target.id)
    var live = try await git.stagedEntries()
    if live == tracked { return }
    // A file that the owner has staged and never pushed counts as an edit of the version in HEAD.
    let head = try await git.entries(at: "HEAD")
    let staged = live.filter { $0.value != head[$0.key] && $0.value != tracked[$0.key] }
    let committed = staged.isEmpty ? [] : try await git.committedObjects(of: staged.keys)
    drafts = Set(staged.filter { !committed.contains($0.value.object) }.keys)
    for path in drafts { live[path] = head[path] }
    for path in Set(live.keys).union(tracked.keys) where live[path] != tracked[path] {
      pending[path] = Change(old: live[path], new: tracked[path])
    }
  }

  /// Makes the pending deletions of these paths leave their files.
  mutating func keepFiles(_ paths: Set<String>) {
    for path in paths { pending[path]?.keepsFile = true }
  }

  /// Takes these paths as pending although the index has the commit's version, because their files do not.
  /// - Parameter old: the versions that the files have, as far as git holds them.
  mutating func reopen(_ paths: some Sequence<String>, from old: [String: Git.Entry] = [:]) {
    for path in paths where pending[path] == nil && old[path] != tracked[path] {
      pending[path] = Change(old: old[path], new: tracked[path])
    }
  }

  /// Reopens the paths whose files are as an earlier commit has them, as after a rollback with data.
  mutating func reopen(_ paths: Set<String>, ifAsIn commit: String) async throws {
    let old = try await git.entries(at: commit).filter { paths.contains($0.key) }
    let edited = try await git.edited(among: old)
    reopen(paths.filter { old[$0] == nil ? FileOverlay.fileType(at: $0) == nil : !edited.contains($0) }, from: old)
  }

  /// The checkout as it will be when these paths have changed.
  func overlay(changing paths: some Sequence<String>, from export: String) -> FileOverlay {
    let files = paths.filter { pending[$0]?.touchesFile ?? (tracked[$0]?.isSubmodule == false) }
    return FileOverlay(replacing: Set(files), in: git.checkout.path, from: export)
  }

  /// Finds what changing these pending paths would destroy, and what would make it fail.
  /// - Parameter writer: names a service that mounts the path as writable.
  func inspect(_ paths: Set<String>, from export: String, writer: (String) -> String?) async throws -> Inspection {
    var result = Inspection()
    let files = pending.filter { paths.contains($0.key) && $0.value.touchesFile }
    // Before the comparison, so that a write after it changes the stamp.
    for path in files.keys { result.stamps[path] = FileSwitch.stamp(of: path) }
    let edited = try await git.edited(among: files.compactMapValues(\.old))
    for (path, change) in files.sorted(on: \.key) {
      let name = git.checkout.name(of: path)
      if let reason = reasonUnwritable(path, beside: paths) {
        result.obstacles.append(Obstacle(path: path, reason: reason, yieldsToConsent: false))
        continue
      }
      guard let type = FileOverlay.fileType(at: path), !isBelowFile(path) else { continue }
      let isKnown =
        type == S_IFDIR
        ? isEmptied(path, by: paths)
        : change.old != nil && !edited.contains(path) || Self.isSame(path, "\(export)/\(name)")
      var reason: String?
      if !isKnown {
        result.stamps[path] = nil
        reason = "the commit \(change.writesFile ? "replaces" : "deletes") \(name), whose content here is not in git"
      } else if !change.writesFile, let service = writer(path) {
        result.stamps[path] = nil
        reason = "the commit deletes \(name), which service \(service) mounts as writable"
      }
      if let reason { result.obstacles.append(Obstacle(path: path, reason: reason, yieldsToConsent: true)) }
    }
    return result
  }

  func directories(above path: String) -> [String] {
    sequence(first: path) { $0 == git.checkout.path ? nil : ApplyFiles.directory(of: $0) }.dropFirst().reversed()
  }

  private func isBelowFile(_ path: String) -> Bool {
    directories(above: path).contains { FileOverlay.fileType(at: $0) != S_IFDIR }
  }

  private func reasonUnwritable(_ path: String, beside paths: Set<String>) -> String? {
    let name = git.checkout.name(of: path)
    if name.contains("\u{FFFD}") { return "the name of \(name) is not UTF-8; rename the file" }
    let above = directories(above: path)
    let existing = above.prefix { FileOverlay.fileType(at: $0) == S_IFDIR }
    // A symbolic link, which a container may have made, would lead the write out of the checkout.
    if let other = above.dropFirst(existing.count).first, FileOverlay.fileType(at: other) != nil, !paths.contains(other)
    {
      return "the commit changes \(name), and \(other) is not a directory; move that away"
    }
    // A directory that is in the way needs that right too, unless it is empty.
    let isInWay = FileOverlay.fileType(at: path) == S_IFDIR && !Self.isEmptyDirectory(path)
    let directories = Array(existing.suffix(1)) + (isInWay ? [path] : [])
    guard let directory = directories.first(where: { access($0, W_OK | X_OK) != 0 }) else { return nil }
    let owner = git.checkout.owner.name
    return "the commit changes \(name), and \(owner) may not write to \(directory); give \(owner) that right, as with: "
      + "sudo chown \(owner) \(directory.shellWord)"
  }

  /// Whether the directory has no files besides those that are deleted anyway.
  private func isEmptied(_ directory: String, by paths: Set<String>) -> Bool {
    let tree = LocalTree(directory)
    return !tree.isPartial && tree.items.allSatisfy { $0.isDirectory || paths.contains(directory + $0.path) }
  }

  static func isEmptyDirectory(_ path: String) -> Bool {
    FileOverlay.fileType(at: path) == S_IFDIR
      && (try? FileManager.default.contentsOfDirectory(atPath: path))?.isEmpty == true
  }

  private static func isSame(_ first: String, _ second: String) -> Bool {
    let type = FileOverlay.fileType(at: first)
    guard type == FileOverlay.fileType(at: second) else { return false }
    if type == S_IFREG { return FileManager.default.contentsEqual(atPath: first, andPath: second) }
    let targets = [first, second].map { try? FileManager.default.destinationOfSymbolicLink(atPath: $0) }
    return type == S_IFLNK && targets[0] == targets[1]
  }
}
