import ClusterModel
import CommandKit
import Deploying
import Foundation
import Manifests
import ProgramSupport

/// Changes some of the checkout's files to those of a commit, in a way that can be undone, also after a kill.
///
/// No file is overwritten. Each one that is in the way is moved aside, and is deleted only at the end, if git holds its
/// content. The record is in a directory of its own:
///
///     state.json   this value; it is renamed to ended.json when the outcome is settled
///     new-N        the new version of file N, until it is moved into place
///     old-N        the version that it has replaced
///     undone-N     the new version again, after an undo
struct FileSwitch: Codable {
  private struct File: Codable {
    let path: String
    let change: LiveTree.Change
    let wasAbsent: Bool
    /// The stamps of the versions that git holds.
    var stamps: [String]
  }

  /// The name of the switch of the files that no stack uses. No stack can have it.
  static let otherFiles = ".other"

  /// The stack whose files these are, or `otherFiles`.
  let name: String
  /// The number of the stack's deploy before the switch.
  var deploy: UInt64 = 0
  /// The mounts whose copies on other nodes get the files too.
  var copies: [ChangedMount] = []
  /// The services that mount one of the files.
  var services: [String] = []
  private let directory: String
  /// Deletions come first, since a file may take the place of a directory.
  private var files: [File]
  /// The directories that the switch removes if it empties them, as git does. Inner ones come first.
  private let emptiedDirectories: [String]
  /// The directories that the switch makes, and so its undo removes. Inner ones come first.
  private let newDirectories: [String]

  /// - Parameter mounted: the paths that stay even if they become empty.
  init(
    _ name: String, of paths: Set<String>, in tree: LiveTree, _ inspection: LiveTree.Inspection, mounted: [String] = []
  ) {
    self.name = name
    directory = "\(tree.git.checkout.switchDirectory)/\(name)"
    let changes = tree.pending.filter { paths.contains($0.key) }.sorted(on: \.key)
    files = (changes.filter { !$0.value.writesFile } + changes.filter(\.value.writesFile)).map { path, change in
      File(
        path: path, change: change, wasAbsent: FileOverlay.fileType(at: path) == nil,
        stamps: [inspection.stamps[path]].compactMap(\.self))
    }
    let above = { (changes: [(key: String, value: LiveTree.Change)]) in
      Set(changes.flatMap { tree.directories(above: $0.key) }).sorted(by: >)
    }
    emptiedDirectories = above(changes.filter { $0.value.new == nil })
      .filter { directory in !mounted.contains { $0.isWithin(directory) } }
    newDirectories = above(changes).filter { FileOverlay.fileType(at: $0) == nil }
  }

  /// The switches that a kill or a failure has left unsettled. Removes what is left of any other.
  static func unsettled(in checkout: Checkout) throws -> [FileSwitch] {
    let names = (try? FileManager.default.contentsOfDirectory(atPath: checkout.switchDirectory)) ?? []
    return try names.sorted().compactMap { name in
      let directory = "\(checkout.switchDirectory)/\(name)"
      let read = { (file: String) in
        try FileManager.default.contents(atPath: "\(directory)/\(file)").map {
          try JSONDecoder().decode(Self.self, from: $0)
        }
      }
      if let open = try read("state.json") { return open }
      try read("ended.json")?.end(in: checkout)
      try? FileManager.default.removeItem(atPath: directory)
      return nil
    }
  }

  /// A value that changes with each write to the file.
  static func stamp(of path: String) -> String? {
    var status = stat()
    guard lstat(path, &status) == 0 else { return nil }
    return "\(status.st_size) \(status.st_mtim.tv_sec).\(status.st_mtim.tv_nsec)"
  }

  /// Whether `apply` has come far enough to change a live file.
  var hasBegun: Bool { access("\(directory)/state.json", F_OK) == 0 }

  /// Writes and stages the files. A full disk stops it before the first live file changes.
  mutating func apply(from export: String, _ git: Git) async throws {
    if files.isEmpty { return }
    try Self.explainingErrors(in: directory) {
      try Self.makePrivateDirectory(directory)
      for (number, file) in files.enumerated() where file.change.writesFile {
        let new = "\(directory)/new-\(number)"
        try FileManager.default.copyItem(atPath: "\(export)/\(git.checkout.name(of: file.path))", toPath: new)
        try Self.flush(new)
        files[number].stamps += [Self.stamp(of: new)].compactMap(\.self)
      }
      try JSONEncoder().encode(self).write(to: URL(filePath: "\(directory)/state.json"), options: .atomic)
      try Self.flush("\(directory)/state.json")
      try Self.flush(directory)
      for (number, file) in files.enumerated() where file.change.touchesFile {
        try Self.move(file.path, to: "\(directory)/old-\(number)")
        try Self.move("\(directory)/new-\(number)", to: file.path)
      }
    }
    Self.removeIfEmpty(emptiedDirectories)
    try await git.stage(Dictionary(files.map { ($0.path, $0.change) }) { $1 })
  }

  /// Brings the earlier files back, with their inodes, which running containers may still mount. It can be repeated.
  func undo(_ git: Git) async throws {
    try Self.explainingErrors(in: directory) {
      for (number, file) in files.enumerated().reversed() where file.change.touchesFile {
        let old = "\(directory)/old-\(number)"
        let undone = "\(directory)/undone-\(number)"
        guard file.wasAbsent || FileOverlay.fileType(at: old) != nil else { continue }
        if FileOverlay.fileType(at: undone) == nil { try Self.move(file.path, to: undone) }
        try Self.move(old, to: file.path)
      }
    }
    Self.removeIfEmpty(newDirectories)
    let reversed = files.map { ($0.path, LiveTree.Change(old: $0.change.new, new: $0.change.old)) }
    try await git.stage(Dictionary(reversed) { $1 })
  }

  /// Deletes the record, and keeps each file that was moved aside and whose content git may not hold.
  func end(in checkout: Checkout) throws {
    let time = Date.now.formatted(.iso8601.dateSeparator(.omitted).timeSeparator(.omitted))
    let place = "\(checkout.keptDirectory)/\(time)-\(UUID().uuidString.prefix(4))"
    var kept: [String] = []
    rename("\(directory)/state.json", "\(directory)/ended.json")
    try Self.explainingErrors(in: directory) {
      for (number, file) in files.enumerated() {
        for aside in ["old", "undone"].map({ "\(directory)/\($0)-\(number)" }) {
          guard let stamp = Self.stamp(of: aside), !file.stamps.contains(stamp), !LiveTree.isEmptyDirectory(aside)
          else { continue }
          try Self.makePrivateDirectory(checkout.keptDirectory)
          try Self.move(aside, to: "\(place)/\(checkout.name(of: file.path))")
          kept.append(checkout.name(of: file.path))
        }
      }
    }
    try? FileManager.default.removeItem(atPath: directory)
    if !kept.isEmpty { Terminal.notes(["the replaced versions of \(kept.abridgedList) are kept in \(place)"]) }
  }

  static func makePrivateDirectory(_ path: String) throws {
    for directory in [ApplyFiles.directory(of: path), path] where mkdir(directory, 0o700) != 0 && errno != EEXIST {
      throw WarrenError(
        .failedPrecondition, "cannot create \(directory); \(String(cString: strerror(errno))); check its disk")
    }
  }

  /// Does nothing if there is no such file.
  private static func move(_ source: String, to destination: String) throws {
    guard FileOverlay.fileType(at: source) != nil else { return }
    let parent = ApplyFiles.directory(of: destination)
    try FileManager.default.createDirectory(atPath: parent, withIntermediateDirectories: true)
    // A container may have put a symbolic link there since the inspection.
    for directory in [ApplyFiles.directory(of: source), parent] where directory.realPath != directory {
      throw WarrenError(.failedPrecondition, "\(directory) is not a directory; move that away")
    }
    guard LiveTree.isEmptyDirectory(source), access(source, W_OK) != 0 else {
      return try FileManager.default.moveItem(atPath: source, toPath: destination)
    }
    // A node makes such a directory for a mount whose source is missing. Only root could move it.
    try FileManager.default.createDirectory(atPath: destination, withIntermediateDirectories: false)
    guard rmdir(source) == 0 else { throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }
  }

  private static func removeIfEmpty(_ directories: [String]) {
    for directory in directories where directory.realPath == directory { rmdir(directory) }
  }

  private static func flush(_ path: String) throws {
    guard FileOverlay.fileType(at: path) != S_IFLNK else { return }
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    defer { close(descriptor) }
    guard fsync(descriptor) == 0 else { throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }
  }

  private static func explainingErrors(in directory: String, _ body: () throws -> Void) throws {
    do { try body() } catch let error as WarrenError { throw error } catch {
      let file = (error as? CocoaError)?.filePath ?? directory
      throw WarrenError(
        .failedPrecondition, "cannot change \(file); \(error.localizedDescription) Check its disk and its permissions")
    }
  }
}
