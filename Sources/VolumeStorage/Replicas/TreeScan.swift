import CLinux
import ClusterModel
import Crypto
import FileCopy
import Foundation
import SystemPackage

/// Finds the files of a tree that may differ from what was last sent.
///
/// rsync compares sizes and mtimes, which a writer can keep. A fingerprint covers a file's path, inode and ctime.
package struct TreeScan: Sendable {
  /// Longer than a tick of the kernel's clock. A copy that is older than this has settled.
  package static let copySettleTime = Duration.milliseconds(30)
  private static let settleTime = Duration.seconds(2)
  private static let smallestHoleBytes = 64 << 10

  /// Of the entries whose next change is certain to change them.
  package private(set) var fingerprints: Set<UInt64> = []
  /// The unchanged files that have hard links, then the changed files.
  package private(set) var files: [ListedFile] = []
  package private(set) var isChanged = false
  package private(set) var changedBytes: Int64 = 0
  package private(set) var allocatedBytes: Int64 = 0

  private let id: String
  private let isLive: Bool
  private let sent: Set<UInt64>
  private var linkGroups: [FileStamp.Identity: Int] = [:]
  private var liveTrust = StampTrust(settleTime: settleTime)

  /// - Parameter isLive: the tree is the data itself, and not a copy that only Warren writes.
  package static func run(
    on tree: OriginalData, id: String, isLive: Bool, sent: Set<UInt64>
  ) async throws -> TreeScan {
    try await ThreadCancellation.run { cancellation in
      var scan = TreeScan(id: id, isLive: isLive, sent: sent)
      do { try scan.add(try tree.open(), at: [MirrorPass.topName], cancellation) } catch let error as Errno {
        throw WarrenError(.failedPrecondition, "cannot read \(tree.name); \(error); check \(tree.path)")
      }
      _ = scan.files.partition(by: \.isChanged)
      return scan
    }
  }

  /// The same scan, for which a receiver does not ask for `Rsync.makesHoles`.
  package var withoutHoles: TreeScan {
    var scan = self
    for index in files.indices { scan.files[index].hasHoles = false }
    return scan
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
        hasHoles: size - stamp.allocatedBytes >= Self.smallestHoleBytes, modifiedSeconds: stamp.modifiedSeconds))
  }

  private mutating func isTrusted(_ entry: Inode, _ stamp: FileStamp, at now: Int) throws -> Bool {
    if isLive { return try liveTrust.settle(entry, stamp, at: now) }
    let mayCountSeconds = stamp.version.changed % 1_000_000_000 == 0
    return stamp.age(at: now) >= (mayCountSeconds ? Self.settleTime : Self.copySettleTime)
  }

  private func fingerprint(of path: Data, _ version: FileStamp.Version) -> UInt64 {
    let text = "\(id) \(version.identity.device) \(version.identity.inode) \(version.size) \(version.changed) "
    return SHA256.hash(data: Data(text.utf8) + path).withUnsafeBytes { $0.loadUnaligned(as: UInt64.self) }
  }
}
