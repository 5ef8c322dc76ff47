import CLinux
import ClusterModel
import Crypto
import FileCopy
package import Foundation
import SystemPackage

/// Finds the files of a tree that may differ from what was last sent.
///
/// rsync's own check of size and mtime is not enough, because a writer can preserve both. So the scan compares
/// fingerprints, which are hashes that include a file's path, inode and ctime.
package struct TreeScan: Sendable {
  /// An entry whose digest must be the same on both nodes.
  package struct Check: Sendable {
    package let path: Data
    package let fingerprint: UInt64
    let isChanged: Bool
    let isInSlice: Bool
  }

  /// Entries that are verified with one `DigestRequest`.
  package struct Batch: Sendable {
    package let checks: [Check]
    package let request: DigestRequest
    /// Whether the entries are unchanged since the last copy, so that the replica's spare tree has them too.
    package let isUnchanged: Bool
  }

  private static let batchSize = 2000
  /// A file in a point-in-time copy is trusted only if its ctime is at least this old: more than one kernel clock tick.
  package static let copySettleTime = Duration.milliseconds(30)
  private static let settleTime = Duration.seconds(2)
  private static let smallestHoleBytes = 64 << 10

  /// The trusted fingerprints. A fingerprint is trusted if any later change to its file is certain to change it.
  package private(set) var fingerprints: Set<UInt64> = []
  /// Lists first the unchanged files that have hard links, and then all changed files.
  package private(set) var files: [ListedFile] = []
  package private(set) var isChanged = false
  package private(set) var changedBytes: Int64 = 0
  package private(set) var allocatedBytes: Int64 = 0

  private let id: String
  private let isLive: Bool
  private let sent: Set<UInt64>
  private let slice: Range<Double>?
  private var checks: [Check] = []
  private var linkGroups: [FileStamp.Identity: Int] = [:]
  private var liveTrust = StampTrust(settleTime: settleTime)

  /// - Parameters:
  ///   - isLive: whether the tree is the live data, rather than a copy that only Warren writes.
  ///   - slice: the part of the tree to verify even if it is unchanged. See `VerificationLog`.
  package static func run(
    on tree: OriginalData, id: String, isLive: Bool, sent: Set<UInt64>, slice: Range<Double>? = nil
  ) async throws -> TreeScan {
    try await ThreadCancellation.run { cancellation in
      var scan = TreeScan(id: id, isLive: isLive, sent: sent, slice: slice)
      do { try scan.add(try tree.open(), at: [MirrorPass.topName], cancellation) } catch let error as Errno {
        throw WarrenError(.failedPrecondition, "cannot read \(tree.name); \(error); check \(tree.path)")
      }
      _ = scan.files.partition(by: \.isChanged)
      return scan
    }
  }

  /// Returns this scan with no file marked as sparse, so that a second rsync run does not use `Rsync.makesHoles`.
  /// - Parameter finished: the paths to leave out, because they need no second comparison.
  package func withoutHoles(except finished: Set<Data>) -> TreeScan {
    var scan = self
    scan.files.removeAll { finished.contains($0.path) }
    for index in scan.files.indices { scan.files[index].hasHoles = false }
    return scan
  }

  /// The entries to verify: the changed entries, and the entries in the current `VerificationLog` slice.
  /// - Parameter isIdle: checks the slice's unchanged entries at idle priority.
  /// - Parameter mayChange: whether to leave out entries with an untrusted fingerprint, which the next scan treats as
  ///   changed anyway.
  package func batches(isIdle: Bool = false, mayChange: Bool = false) -> [Batch] {
    let wanted = checks.filter { !mayChange || fingerprints.contains($0.fingerprint) }
    return Dictionary(grouping: wanted) { [$0.isChanged, $0.isInSlice] }.values.flatMap { alike in
      stride(from: 0, to: alike.count, by: Self.batchSize).map { start in
        let checks = Array(alike[start...].prefix(Self.batchSize))
        let first = alike[0]
        let request = DigestRequest(
          paths: checks.map(\.path), readsDisk: first.isInSlice, isIdle: isIdle && !first.isChanged)
        return Batch(checks: checks, request: request, isUnchanged: !first.isChanged)
      }
    }
  }

  private mutating func add(_ entry: Inode, at names: [RawPath], _ cancellation: ThreadCancellation) throws {
    try cancellation.check()
    let now = Int(clinux_realtime())
    let stamp = try FileStamp(entry)
    let path = Data(names.joined(separator: [UInt8(ascii: "/")]))
    let fingerprint = fingerprint(of: path, stamp.version)
    let isSent = sent.contains(fingerprint)
    if try isSent || isTrusted(entry, stamp, at: now) { fingerprints.insert(fingerprint) }
    if !isSent { isChanged = true }
    let isInSlice = slice?.contains(Self.position(of: path)) == true
    if !isSent || isInSlice {
      checks.append(Check(path: path, fingerprint: fingerprint, isChanged: !isSent, isInSlice: isInSlice))
    }
    guard stamp.type == S_IFDIR else { return list(stamp, at: path, isChanged: !isSent) }
    if names.count > Inode.mostDepth { throw Errno.fileNameTooLong }
    for name in try entry.names() {
      if let inner = try entry.entry(name) { try add(inner, at: names + [name], cancellation) }
    }
  }

  private mutating func list(_ stamp: FileStamp, at path: Data, isChanged: Bool) {
    let identity = stamp.version.identity
    let size = stamp.version.size
    if linkGroups[identity] == nil {
      allocatedBytes &+= Int64(stamp.allocatedBytes)
      if isChanged { changedBytes &+= Int64(size) }
      if stamp.links > 1 { linkGroups[identity] = linkGroups.count }
    }
    guard isChanged || stamp.links > 1 else { return }
    files.append(
      ListedFile(
        path: path, linkGroup: linkGroups[identity], isChanged: isChanged, size: size,
        hasHoles: size - stamp.allocatedBytes >= Self.smallestHoleBytes, modifiedSeconds: stamp.modifiedSeconds,
        modifiedNanoseconds: stamp.modifiedNanoseconds, allocatedBytes: stamp.allocatedBytes))
  }

  private mutating func isTrusted(_ entry: Inode, _ stamp: FileStamp, at now: Int) throws -> Bool {
    if isLive { return try liveTrust.settle(entry, stamp, at: now) }
    let mayCountSeconds = stamp.version.changed % 1_000_000_000 == 0
    return stamp.age(at: now) >= (mayCountSeconds ? Self.settleTime : Self.copySettleTime)
  }

  private static func position(of path: Data) -> Double {
    Double(SHA256.hash(data: path).withUnsafeBytes { $0.loadUnaligned(as: UInt32.self) }) / 0x1p32
  }

  private func fingerprint(of path: Data, _ version: FileStamp.Version) -> UInt64 {
    let text = "\(id) \(version.identity.device) \(version.identity.inode) \(version.size) \(version.changed) "
    return SHA256.hash(data: Data(text.utf8) + path).withUnsafeBytes { $0.loadUnaligned(as: UInt64.self) }
  }
}
