import ChildProcess
import ClusterModel
package import Foundation
import Synchronization
import SystemPackage

/// The sending end of a `BlockTransfer`.
package final class BlockSender: Sendable {
  private typealias Header = BlockTransfer.RecordHeader

  private let tree: OriginalData
  private let channel: any FrameChannel
  private let comparedBytes = Atomic<Int64>(0)
  private let finished = Mutex<Set<Data>>([])

  /// The paths of the files that `run` has sent completely.
  package var finishedFiles: Set<Data> { finished.withLock { $0 } }

  package init(of tree: OriginalData, over channel: any FrameChannel) {
    self.tree = tree
    self.channel = channel
  }

  /// Answers the receiver's requests until it has no more.
  /// - Parameter progress: gets the bytes that have been compared, about once a second.
  /// - Returns: the bytes that were compared.
  package func run(progress: @escaping @Sendable (Int64) async throws -> Void) async throws -> Int64 {
    try await firstToEnd(send) { [self] in
      while true {
        try await Task.sleep(for: .seconds(1))
        try await progress(comparedBytes.load(ordering: .relaxed))
      }
    }
    return comparedBytes.load(ordering: .relaxed)
  }

  private func send() async throws {
    try await BlockTransfer.runZstd("-1", input: answerRequests) { output in
      for try await piece in output where !piece.isEmpty { try await channel.send(piece) }
    }
    try await channel.send([])
  }

  private func answerRequests(to write: ArchiveWriter) async throws {
    for number in 0... {
      let frame = try await channel.receive(atMost: BlockTransfer.mostFrameBytes)
      if frame.isEmpty { return }
      guard let request = try? JSONDecoder().decode(BlockTransfer.Request.self, from: Data(frame)) else {
        throw BlockTransfer.malformed
      }
      try await answer(request, number: number, to: write)
    }
  }

  /// Sends the blocks that differ. Skips an unreadable file, since rsync can tell a deleted file from a disk error.
  private func answer(_ request: BlockTransfer.Request, number: Int, to write: ArchiveWriter) async throws {
    var readable = try await onOwnThread { [tree] in
      try? BlockFile(at: request.path, in: try tree.open(), access: .readOnly)
    }
    for segment in request.segments {
      let digests = Data(try await channel.receive(atMost: BlockTransfer.mostFrameBytes))
      guard let file = readable else { continue }
      let records = try await onOwnThread(priority: .background) {
        try? Self.records(of: file, number: number, in: segment, key: request.key, differingFrom: digests)
      }
      guard let records else {
        readable = nil
        continue
      }
      if !records.isEmpty { try await write(records) }
      comparedBytes.add(Int64(segment.count), ordering: .relaxed)
    }
    if readable != nil { return finished.withLock { _ = $0.insert(request.path) } }
    let padding = [UInt8](repeating: 0, count: BlockTransfer.blockBytes)
    try await write(Header(file: number, offset: Header.unreadable).bytes + padding)
  }

  private static func records(
    of file: BlockFile, number: Int, in segment: Range<Int>, key: Data, differingFrom digests: Data
  ) throws -> [UInt8] {
    var remaining = digests
    var records: [UInt8] = []
    records.reserveCapacity(BlockTransfer.segmentBytes / BlockTransfer.blockBytes * BlockTransfer.recordBytes)
    try file.forEachBlock(in: segment, key: key) { offset, block, digest in
      defer { remaining = remaining.dropFirst(digest.count) }
      if remaining.prefix(digest.count) == digest { return }
      records += Header(file: number, offset: offset).bytes
      records += block.assumingMemoryBound(to: UInt8.self)
    }
    return records
  }
}
