import ClusterModel
import Crypto
import Foundation
import Manifests

/// The local files for one volume, read into memory. Each file is read once, so the uploaded bytes match its digest.
struct LocalSnapshot {
  private(set) var sync = FileSync()
  private var contents: [String: Data] = [:]

  /// - Throws: if the files exceed the limits or cannot be read.
  init(_ copy: LocalCopy) throws {
    for part in copy.parts {
      sync.rules[part.subpath] = !part.hasContent ? .skip : part.useLocal ? .overwrite : .merge
    }
    for path in copy.hidden.all { sync.rules[String(path.unicodeScalars.dropFirst())] = .skip }
    let refusal = { (problem: LocalTree.Problem) in WarrenError(.failedPrecondition, copy.explain(problem)) }
    for root in copy.roots {
      let source = root.path.mount.source
      let tree = copy.tree(of: root)
      if let problem = tree.problem { throw refusal(problem) }
      for item in tree.items where !(root.subpath + item.path).isEmpty {
        let path = root.subpath.isEmpty ? String(item.path.unicodeScalars.dropFirst()) : root.subpath + item.path
        do { try add(item, as: path) } catch { throw refusal(.unreadable(source + item.path)) }
      }
    }
    // Each mounted path was checked above, but the limits also apply to the volume's total.
    if sync.files.count > LocalTree.mostItems { throw refusal(.tooManyItems) }
    if contents.values.reduce(0, { $0 + $1.count }) > LocalTree.mostBytes { throw refusal(.tooManyBytes) }
    try sync.validate()
  }

  /// Overwrites exactly these items, and removes those that are nil.
  /// - Parameter items: by their path in the volume.
  init(changing items: [String: LocalTree.Item?]) throws {
    for (path, item) in items {
      sync.rules[path] = .overwrite
      if let item { try add(item, as: path) }
    }
    sync.contents = contents.keys.sorted()
  }

  /// Adds a directory, a file or a link. Sockets, pipes and devices are left out.
  private mutating func add(_ item: LocalTree.Item, as path: String) throws {
    let source = item.location
    let mode = item.status.st_mode & 0o777
    if item.isDirectory {
      sync.files[path] = SyncedFile(.directory, mode: mode)
    } else if item.isFile {
      let bytes = try Data(contentsOf: URL(filePath: source))
      let digest = Data(SHA256.hash(data: bytes)).base64EncodedString()
      sync.files[path] = SyncedFile(.file, size: Int64(bytes.count), digest: digest, mode: mode)
      contents[path] = bytes
    } else if item.status.st_mode & S_IFMT == S_IFLNK {
      sync.files[path] = SyncedFile(.link, digest: try FileManager.default.destinationOfSymbolicLink(atPath: source))
    }
  }

  /// Returns the contents of these files, concatenated.
  func bytes(of paths: [String]) -> [UInt8] { paths.reduce(into: []) { $0 += contents[$1] ?? Data() } }
}
