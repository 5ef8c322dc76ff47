package import ClusterModel
import FileCopy
import Foundation
import SystemPackage

/// Compares the contents of a copy with its original before a backup reads the copy. The copy is updated by comparing
/// timestamps, which would not reveal corruption.
package enum CopyComparison {
  private static let batchSize = 2000

  /// Finds the files of a copy that differ from the original, so that the next update corrects them. Files whose
  /// original has changed since it was copied are skipped.
  /// - Parameters:
  ///   - path: the copy's path.
  ///   - since: only the files written to the copy since this time are compared; nil compares all files.
  /// - Returns: the names of the files that differ.
  package static func differences(
    ofCopyAt path: String, from original: OriginalData, since: Timestamp?
  ) async throws -> [String] {
    let copy = OriginalData(ownPath: path, name: original.name)
    // Start two seconds early, because file timestamps may have a resolution of only one second.
    let limit = since.map { Int($0.nanosecondsSinceEpoch) - 2_000_000_000 } ?? .min
    do {
      let files = try await ThreadCancellation.run { cancellation in
        try changedFiles(in: try copy.open(), at: [MirrorPass.topName], since: limit, cancellation)
      }
      var differing: [Data] = []
      for start in stride(from: 0, to: files.count, by: batchSize) {
        let request = DigestRequest(paths: Array(files[start...].prefix(batchSize)), readsDisk: false, isIdle: false)
        let digests = try await request.digests(of: copy, toleratesDamage: true)
        differing += try await request.differences(between: copy, with: digests, and: original, isAtRest: false)
          .differing
      }
      return differing.map(original.name(of:))
    } catch let error as Errno {
      throw WarrenError(
        .failedPrecondition, "cannot compare \(original.name) with its copy; \(error); check the node's disk")
    }
  }

  private static func changedFiles(
    in entry: Inode, at names: [RawPath], since limit: Int, _ cancellation: ThreadCancellation
  ) throws -> [Data] {
    try cancellation.check()
    let stamp = try FileStamp(entry)
    guard stamp.type == S_IFDIR else {
      let isWanted = stamp.type == S_IFREG && stamp.version.changed >= limit
      return isWanted ? [Data(names.joined(separator: [UInt8(ascii: "/")]))] : []
    }
    return try entry.names().flatMap { name in
      try entry.entry(name).map { try changedFiles(in: $0, at: names + [name], since: limit, cancellation) } ?? []
    }
  }
}
