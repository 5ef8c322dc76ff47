import Synchronization

/// A file, directory or link in a volume that holds the uploaded contents of a relative bind mount, such as `./conf`.
package struct SyncedFile: Hashable, Sendable, Codable {
  package enum Kind: UInt8, Sendable, Codable {
    case file = 1
    case directory
    case link
    /// A socket, a device, or a path whose content at the last sync is unknown. Such entries always count as changed.
    case other
  }

  package var kind: Kind
  package var size: Int64
  /// A file's SHA-256 in base64, or a link's target.
  package var digest: String
  /// The permission bits.
  package var mode: UInt32

  package init(_ kind: Kind, size: Int64 = 0, digest: String = "", mode: UInt32 = 0) {
    self.kind = kind
    self.size = size
    self.digest = digest
    self.mode = mode
  }

  /// Whether both entries have the same content. Owners and modes are ignored, because container entrypoints often
  /// change them for all files.
  package func hasContent(of other: SyncedFile) -> Bool {
    kind != .other && kind == other.kind && size == other.size && digest == other.digest
  }
}

/// The entries of a volume, keyed by their path from the volume's root, without a leading slash.
package typealias FileTree = [String: SyncedFile]

/// A request to apply a client's local changes to the volume that holds a copy of its files. The node compares three
/// trees: the client's files, the volume's files, and the base, which is what the client sent last time.
package struct FileSync: Hashable, Sendable {
  package enum Rule: UInt8, Sendable {
    /// Files that were changed in the cluster are kept.
    case merge = 1
    case overwrite
    /// Leave this subpath alone, because the client has no files there, as in a fresh checkout.
    case skip
  }

  package static let mostBytes = 16 << 20
  package static let mostFiles = 2000
  /// The size limit of all paths and link targets together, so that a tree fits in one message.
  package static let mostNameBytes = 1 << 20

  /// The client's current files.
  package var files: FileTree = [:]
  /// The rule for each subpath; the empty key is the root. A file follows the rule of the longest subpath that contains
  /// it, and is left unchanged if there is none.
  package var rules: [String: Rule] = [:]
  /// The paths of the files whose contents are streamed after this request, in the order in which they are sent.
  package var contents: [String] = []
  package var isDryRun = false

  // The manager sets this field and the ones after it.

  package var dataID = ""
  /// Whether the services that use the volume have been stopped.
  package var isExclusive = false
  /// The directory in which the node saves files before the sync overwrites or removes them. It is created on demand.
  package var displaced = VolumeCopy(dataID: "", name: "")

  package init() {}

  /// - Throws: `invalidArgument` if the request exceeds a limit, or if a path could lead out of the volume.
  package func validate() throws(WarrenError) {
    let sizes = files.values.map(\.size)
    guard files.count <= Self.mostFiles, rules.count <= Self.mostFiles, files.nameBytes <= Self.mostNameBytes,
      sizes.allSatisfy((0...Int64(Self.mostBytes)).contains), sizes.reduce(0, +) <= Self.mostBytes
    else {
      throw WarrenError(
        .invalidArgument,
        "the files are too large to send (over \(ByteCount.text(Int64(Self.mostBytes))) or \(Self.mostFiles) files)")
    }
    for path in Array(files.keys) + rules.keys.filter({ !$0.isEmpty }) {
      if path.utf8.contains(0) || path.pathNames.contains(where: ["", ".", ".."].contains) {
        throw WarrenError(.invalidArgument, "\(path.quoted) is not a path inside a volume")
      }
    }
    guard Set(contents).count == contents.count, contents.allSatisfy({ files[$0]?.kind == .file }),
      files.values.allSatisfy({ $0.kind != .other })
    else { throw WarrenError(.invalidArgument, "the contents do not match the list of files") }
  }

  /// Reads the bytes that follow a valid request.
  /// - Throws: `invalidArgument` if there are more or fewer bytes than the request announces.
  package func receive(_ source: ArchiveSource) async throws -> [UInt8] {
    let expected = contents.reduce(0) { $0 + Int(files[$1]?.size ?? 0) }
    let mismatch = WarrenError(.invalidArgument, "the files arrived incomplete; deploy again")
    let received = Mutex<[UInt8]>([])
    try await source { chunk in
      try received.withLock { bytes in
        guard bytes.count + chunk.count <= expected else { throw mismatch }
        bytes += chunk
      }
    }
    let bytes = received.withLock { $0 }
    guard bytes.count == expected else { throw mismatch }
    return bytes
  }
}

/// The changes that a `FileSync` made, or would make. A database may consist of many files, but appears as a single
/// path in every list except `written`.
package struct FileSyncReport: Hashable, Sendable {
  /// The files, links and directories that were written.
  package var written: [String] = []
  package var removed: [String] = []
  /// Paths that changed on the client and were not written, because changes in the cluster would be lost.
  package var conflicts: [String] = []
  /// Paths that were removed on the client, but are kept in the volume.
  package var kept: [String] = []
  /// Paths that changed only in the cluster, and are left as they are.
  package var changedInCluster: [String] = []
  /// Paths that had changed in the cluster, and were overwritten or removed.
  package var displaced: [String] = []
  /// Whether the sync replaces a database. If so, no container may mount the volume during the sync.
  package var replacesDatabase = false
  /// Whether the sync changes the volume's files, or the node's record of which files the client sent last time.
  package var changesAnything = false

  package init() {}
}

extension FileTree {
  package var nameBytes: Int { reduce(0) { $0 + $1.key.utf8.count + $1.value.digest.utf8.count } }
}

extension String {
  /// The path's components, split at every slash byte as the kernel does. Splitting by `Character` would miss a slash
  /// that is followed by a combining mark.
  package var pathNames: [String] {
    utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map {
      String(decoding: $0, as: UTF8.self)
    }
  }

  /// This `FileTree` path and all of its ancestors, starting with the root (the empty path).
  package var treePaths: [String] {
    if isEmpty { return [""] }
    return pathNames.reduce(into: [""]) { paths, name in
      paths.append(paths.count == 1 ? name : paths[paths.count - 1] + "/" + name)
    }
  }
}
