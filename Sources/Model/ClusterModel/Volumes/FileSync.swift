import Synchronization

/// A file, directory or link in a volume that holds a copy of a relative path.
package struct SyncedFile: Hashable, Sendable, Codable {
  package enum Kind: UInt8, Sendable, Codable {
    case file = 1
    case directory
    case link
    /// Never the same as another: a socket or a device, or in a base a path of which nothing is known.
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

  /// Owners and modes do not count, because entrypoints change them wholesale.
  package func hasContent(of other: SyncedFile) -> Bool {
    kind != .other && kind == other.kind && size == other.size && digest == other.digest
  }
}

/// By path below the top of a volume, without a leading slash.
package typealias FileTree = [String: SyncedFile]

/// A request to bring a client's changes to the volume that holds a copy of its files.
package struct FileSync: Hashable, Sendable {
  package enum Rule: UInt8, Sendable {
    /// What the cluster has changed stays.
    case merge = 1
    case overwrite
    /// The client has nothing there, as in a fresh checkout.
    case skip
  }

  package static let mostBytes = 16 << 20
  package static let mostFiles = 2000
  /// Of all paths and link targets, so that a tree fits in one message.
  package static let mostNameBytes = 1 << 20

  /// The client's.
  package var files: FileTree = [:]
  /// By subpath, empty for the top. The innermost rule applies, and a path without one is not touched.
  package var rules: [String: Rule] = [:]
  /// The files whose bytes follow the request, in this order.
  package var contents: [String] = []
  package var isDryRun = false

  // The manager sets these.

  package var dataID = ""
  /// The volume's users have been stopped.
  package var isExclusive = false
  /// The directory that is made for the cluster's versions of what is overwritten or removed, if there are any.
  package var displaced = VolumeCopy(dataID: "", name: "")

  package init() {}

  /// - Throws: `invalidArgument` when it is over a limit, or a path could lead out of the volume.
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
  /// - Throws: `invalidArgument` when there are more or fewer than it announces.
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

/// What a `FileSync` did, or would do. Except in `written`, a database is named once, by its file or directory.
package struct FileSyncReport: Hashable, Sendable {
  /// Files, links and directories.
  package var written: [String] = []
  package var removed: [String] = []
  /// Changed on the client and not written, because the cluster would lose something.
  package var conflicts: [String] = []
  /// Removed on the client and kept.
  package var kept: [String] = []
  /// Changed in the cluster only, and left as they are.
  package var changedInCluster: [String] = []
  /// Changed in the cluster, and overwritten or removed.
  package var displaced: [String] = []
  /// No container may have the volume meanwhile.
  package var replacesDatabase = false
  /// The volume or its base changes.
  package var changesAnything = false

  package init() {}
}

extension FileTree {
  package var nameBytes: Int { reduce(0) { $0 + $1.key.utf8.count + $1.value.digest.utf8.count } }
}

extension String {
  /// Split at every slash byte, as the kernel does. A slash before a combining mark is no `Character` of its own.
  package var pathNames: [String] {
    utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map {
      String(decoding: $0, as: UTF8.self)
    }
  }

  /// This path of a `FileTree` and the directories above it, from the top (the empty path) down.
  package var treePaths: [String] {
    if isEmpty { return [""] }
    return pathNames.reduce(into: [""]) { paths, name in
      paths.append(paths.count == 1 ? name : paths[paths.count - 1] + "/" + name)
    }
  }
}
