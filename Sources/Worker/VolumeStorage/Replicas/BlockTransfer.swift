import ChildProcess
import ClusterModel
import Crypto
import Foundation

/// A connection that carries whole frames, in order.
package protocol FrameChannel: Sendable {
  func send(_ bytes: [UInt8]) async throws
  func receive(atMost limit: Int) async throws -> [UInt8]
}

/// The protocol that updates large files by comparing aligned blocks. See docs/design/copies.md.
///
/// rsync searches every changed block byte by byte for data that has moved. Databases do not move data within a file,
/// yet that search takes 90 % of rsync's time on database files.
///
/// - For each file, the receiver sends a `Request`, and then one frame of digests for each segment.
/// - Meanwhile the sender sends one zstd stream of records: a `RecordHeader` and a block, for each block that differs.
/// - An empty frame ends each direction.
package enum BlockTransfer {
  struct Request: Codable, Sendable {
    /// The file's path, in the form of `ListedFile.path`.
    let path: Data
    let size: Int
    var key = SymmetricKey(size: .bits256).withUnsafeBytes { Data($0) }

    var segments: some Sequence<Range<Int>> {
      stride(from: 0, to: size, by: segmentBytes).lazy.map { [size] in $0..<$0 + min(segmentBytes, size - $0) }
    }
  }

  struct RecordHeader {
    static let byteCount = 16
    /// The offset value that means that the sender could not read the whole file.
    static let unreadable = -1

    /// The position of the file among the requests.
    let file: Int
    let offset: Int

    var bytes: [UInt8] { [Int64(file).littleEndian, Int64(offset).littleEndian].withUnsafeBytes { Array($0) } }
  }

  /// The size of a block, chosen to match a database page.
  static let blockBytes = 8 << 10
  static let segmentBytes = 4 << 20
  static let recordBytes = RecordHeader.byteCount + blockBytes
  static let digestBytes = 8
  static let mostFrameBytes = 1 << 20

  package static var isAvailable: Bool { SearchPath().find("zstd") != nil }

  static var malformed: WarrenError {
    WarrenError(.unimplemented, "the other node sent blocks that this one does not expect; upgrade Warren on both")
  }

  static func runZstd(
    _ option: String, input: @escaping ArchiveSource, reading read: (ChildCommand.Output) async throws -> Void
  ) async throws {
    // If zstd exits early, writing its input is cancelled. Ignore that error, so that zstd's exit status is reported.
    let source: ArchiveSource = { write in
      do { try await input(write) } catch is CancellationError {}
    }
    var command = ChildCommand("zstd", [option, "--quiet", "--stdout", "--single-thread"], input: .stream(source))
    command.priority = ThreadPriority.isUrgent ? .urgent : .background
    let exit = try await command.runUntilCancelled(reading: read)
    if exit.succeeded { return }
    guard let status = exit.status else {
      throw WarrenError(.unavailable, "zstd was killed during a transfer; check the node's memory")
    }
    let reason = exit.errors.isEmpty ? "status \(status)" : Program.firstLines(of: exit.errors).clipped(toBytes: 500)
    throw WarrenError(.failedPrecondition, "zstd failed during a transfer (\(reason)); reinstall zstd, or remove it")
  }
}

extension BlockTransfer.RecordHeader {
  init(_ record: UnsafeRawBufferPointer) {
    file = Int(Int64(littleEndian: record.loadUnaligned(as: Int64.self)))
    offset = Int(Int64(littleEndian: record.loadUnaligned(fromByteOffset: 8, as: Int64.self)))
  }
}
