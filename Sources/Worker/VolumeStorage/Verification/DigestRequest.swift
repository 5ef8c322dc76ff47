import ClusterModel
import Crypto
import FileCopy
package import Foundation
import SystemPackage

/// A list of entries whose digests two sides compute independently, for comparison. See docs/design/copies.md.
package struct DigestRequest: Codable, Sendable {
  /// The secret key with which both sides compute the digests. Each request has a new key.
  var key = SymmetricKey(size: .bits256).withUnsafeBytes { Data($0) }
  /// The entries' paths, in the form of `ListedFile.path`.
  let paths: [Data]
  /// Whether to bypass the page cache, which would hide wrong data on the disk.
  let readsDisk: Bool
  /// Whether to run at idle priority, because nothing waits for the result.
  let isIdle: Bool

  /// - Parameter toleratesDamage: an entry that cannot be read counts as missing.
  /// - Returns: a digest for each path; empty for an entry that is missing.
  package func digests(of tree: OriginalData, toleratesDamage: Bool = false) async throws -> [Data] {
    try await run { digester in
      digester.dropsCache = readsDisk
      var entries = TreeEntries(try tree.open())
      return try paths.map { path in
        do {
          return try entries.entry(at: path).map(digester.digest) ?? Data()
        } catch let error as Errno {
          if toleratesDamage { return Data() }
          throw WarrenError(.failedPrecondition, "cannot read \(tree.name(of: path).quoted); \(error); check its disk")
        }
      }
    }
  }

  /// Compares a point-in-time copy with its original. Marks the entries that differ, so the next update rereads them.
  /// - Parameters:
  ///   - digests: the copy's digests.
  ///   - isAtRest: whether the original has no writers. If false, entries changed since they were copied are skipped.
  /// - Returns: `differing`, the paths that differ, and `onlyOnDisk`, the paths where the copy matches the original in
  ///   the page cache but not the original on disk.
  package func differences(
    between copy: OriginalData, with digests: [Data], and original: OriginalData, isAtRest: Bool
  ) async throws -> (differing: [Data], onlyOnDisk: [Data]) {
    try await run { digester in
      let cached = digester.readingCache
      let file = CopyIndex.file(ofCopyAt: copy.path)
      var index = CopyIndex(file: file)
      var copies = TreeEntries(try copy.open())
      var originals = TreeEntries(try original.open())
      var differing: [Data] = []
      var onlyOnDisk: [Data] = []
      for (path, digest) in zip(paths, digests) {
        let inode = try copies.entry(at: path).map { try FileStamp($0).inode }
        let entry = try originals.entry(at: path)
        let isCurrent = {
          try isAtRest || entry.map { try FileStamp($0).version == index.versions[inode ?? 0] } == true
        }
        guard try isCurrent(), try entry.map(digester.digest) ?? Data() != digest, try isCurrent() else { continue }
        if readsDisk, try entry.map(cached.digest) == digest {
          onlyOnDisk.append(path)
        } else {
          index.versions[inode ?? 0] = nil
          differing.append(path)
        }
      }
      if !differing.isEmpty { try index.write(to: file) }
      return (differing, onlyOnDisk)
    }
  }

  private func run<Value: Sendable>(_ work: @escaping @Sendable (EntryDigester) throws -> Value) async throws -> Value {
    guard key.count == 32 else { throw Errno.invalidArgument }
    return try await ThreadCancellation.run(priority: isIdle ? .idle : .background) { cancellation in
      try work(EntryDigester(key: SymmetricKey(data: key), readsDisk: readsDisk, cancellation: cancellation))
    }
  }
}

extension OriginalData {
  /// The name of an entry in messages, such as `rows/base/1`.
  package func name(of entry: Data) -> String {
    (name + String(decoding: entry.dropFirst(MirrorPass.topName.count), as: UTF8.self)).clipped(toBytes: 300)
  }
}
