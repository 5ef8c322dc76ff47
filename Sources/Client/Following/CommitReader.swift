import ClusterModel
import Deploying
import Foundation
import Manifests

/// Reads a stack's Compose files, env files and secrets for an unattended deploy. Whoever can change one of them
/// chooses what is mounted, so each comes from the commit, or is as its owner has left it.
final class CommitReader {
  /// The paths that were looked for, with the symbolic links that lead to them.
  private(set) var paths: [String] = []
  /// Why the files that were read need their owner's consent.
  private(set) var doubts: [String] = []
  /// The files that the commit deletes although the stack still reads them. The live ones were read, and have to stay.
  private(set) var untrackedFiles: Set<String> = []

  private let source: StackSource
  private let tree: LiveTree
  private let committed: FileOverlay
  /// The paths of this node that a container can write, or could at some time.
  let exposedPaths: [String]

  init(_ source: StackSource, _ tree: LiveTree, export: String, exposedPaths: [String]) {
    self.source = source
    self.tree = tree
    self.exposedPaths = exposedPaths
    committed = tree.overlay(changing: Set(tree.tracked.keys).union(tree.pending.keys), from: export)
  }

  /// The source that a deploy by hand would record, as far as the live files can be read without the stack's wrapper.
  static func baseline(of stack: FollowSite.Stack) -> StackSource {
    var source = stack.source
    let note = { (path: String) throws -> [UInt8]? in
      let bytes = try ApplyFiles.bytes(of: path)
      source.digests[path] = bytes.map(StackSource.digest) ?? source.digests[path]
      return bytes
    }
    // A variable that only the wrapper sets may end the reading early.
    for path in stack.source.inputs where FileOverlay.fileType(at: FileOverlay.none.resolve(path)) == S_IFREG {
      _ = try? note(path)
    }
    if let set = try? read(stack.name, from: stack.source, with: note) {
      source.missingVariables = set.sourceFiles.missingVariables.subtracting(source.variables).sorted()
      source.buildInputs = set.buildInputs(in: source.checkout)
    }
    return source
  }

  /// Reads the files that the administrator's deploy has read.
  func readStack(_ name: String) throws -> DocumentSet {
    let set = try Self.read(name, from: source, with: bytes(of:))
    let files = set.sourceFiles
    let lost = files.unsetVariables.subtracting(files.setVariables).intersection(source.variables)
    if !lost.isEmpty {
      doubts.append(
        "the last deploy had a value for \(lost.abridgedList), and this one has none; set it in .env or through --wrap")
    }
    if case let new = files.missingVariables.subtracting(source.missingVariables).subtracting(lost), !new.isEmpty {
      doubts.append("the commit reads \(new.abridgedList), which is not set; set it in .env or through --wrap")
    }
    return set
  }

  /// Checks the files that the stack's wrapper has read, as `FollowJob` has shown them to it.
  func checkWrapperFiles(_ files: [String]) {
    for path in files where !keepsUntracked(path) && tree.tracked[path] != nil && tree.pending[path] == nil {
      guard exposedPaths.contains(where: path.isWithin), FileOverlay.fileType(at: path) == S_IFREG,
        !FileManager.default.contentsEqual(atPath: path, andPath: committed.place(of: path))
      else { continue }
      doubts.append(
        "the wrapper would get the commit's version of \(path), because a container may have made the edit there; "
          + "commit the edit, or restore the file")
    }
  }

  /// Where a build finds this path: in the export, unless git has nothing there.
  func place(ofBuildInput path: String, in export: String) -> String {
    guard path.hasPrefix("/"), case let real = committed.resolve(path), real.isWithin(source.checkout) else {
      return path
    }
    let exported = export + real.dropFirst(source.checkout.count)
    return FileOverlay.fileType(at: exported) == nil ? path : exported
  }

  static func read(
    _ name: String, from source: StackSource, with bytes: @escaping (String) throws -> [UInt8]?
  ) throws -> DocumentSet {
    var reader = DocumentReader.system
    reader.readFiles(with: bytes)
    reader.projectDirectory = source.directory
    reader.environmentFiles = source.environmentFiles
    reader.profiles = source.profiles
    let sources = try source.composeFiles.map { path in
      guard let content = try bytes(path) else {
        throw WarrenError(.invalidArgument, "\(path) does not exist; deploy the stack by hand from its new files")
      }
      let text = try ApplyFiles.text(content, of: path)
      return DocumentSource(name: path, directory: ApplyFiles.directory(of: path), text: text)
    }
    return try reader.readStack(name, from: sources)
  }

  /// Whether the commit deletes a file that is still there. It may hold the only copy of a password.
  private func keepsUntracked(_ path: String) -> Bool {
    guard let change = tree.pending[path], change.new == nil, FileOverlay.fileType(at: path) == S_IFREG else {
      return false
    }
    untrackedFiles.insert(path)
    doubts.append(
      "the commit deletes \(tree.git.checkout.name(of: path)), which the stack reads; a deploy leaves that file in "
        + "place, outside git; to be rid of it, delete it on the server")
    return true
  }

  private func bytes(of path: String) throws -> [UInt8]? {
    let trace = committed.trace(path)
    paths += trace
    let real = committed.resolve(path)
    let bytes = try ApplyFiles.bytes(of: keepsUntracked(real) ? real : committed.place(of: real))
    let deployed = source.digests[path]
    if bytes.map(StackSource.digest) == deployed { return bytes }
    let untracked = trace.filter { tree.tracked[$0] == nil && tree.pending[$0] == nil || untrackedFiles.contains($0) }
    if untracked.contains(where: { step in exposedPaths.contains(where: step.isWithin) }) {
      doubts.append("\(path) has changed since the last deploy, and a container can write it; check its content")
    }
    guard tree.tracked[real] != nil, tree.pending[real] == nil, let deployed,
      FileOverlay.fileType(at: real) == S_IFREG, let live = try ApplyFiles.bytes(of: real), live != bytes
    else { return bytes }
    // The owner has deployed an edit of this file by hand. It stays until a commit changes the file.
    if StackSource.digest(of: live) == deployed { return live }
    doubts.append("\(path) is neither as the commit nor as the last deploy has it; deploy it by hand, or restore it")
    return bytes
  }
}
