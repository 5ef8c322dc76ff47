import ChildProcess
import ClusterModel
import FileCopy
import Foundation
import Synchronization
import SystemPackage

/// The receiving end of a `BlockTransfer`.
final class BlockReceiver: Sendable {
  private typealias Header = BlockTransfer.RecordHeader

  private let files: [ListedFile]
  /// The version of each file before the transfer.
  private let bases: [FileStamp.Version]
  private let tree: Inode
  private let channel: any FrameChannel
  private let notes: TransferNotes
  /// The block digests and written ranges recorded so far for `TransferNotes`, keyed by file number.
  private let noted = Mutex<[Int: TransferNotes.Blocks]>([:])

  init(
    files: [(listed: ListedFile, base: FileStamp.Version)], tree: Inode, channel: any FrameChannel, notes: TransferNotes
  ) {
    self.files = files.map(\.listed)
    bases = files.map(\.base)
    self.tree = tree
    self.channel = channel
    self.notes = notes
  }

  /// Updates the files in place. Each completed file gets the sender's mtime, so that rsync skips its contents. Nothing
  /// is written after this returns or throws.
  func run() async throws {
    try await withThrowingDiscardingTaskGroup { group in
      group.addTask {
        // Ignore this error: if the connection broke, `receiveRecords` fails too and can tell if zstd caused it.
        do { try await BlockingExecutor.run(self.sendRequests) } catch is WarrenError {}
      }
      group.addTask { try await BlockingExecutor.run(self.receiveRecords) }
    }
  }

  private func open(_ file: ListedFile) throws -> BlockFile {
    try BlockFile(at: file.path, in: tree, access: .readWrite)
  }

  private func sendRequests() async throws {
    var room = notes.room
    for (number, listed) in files.enumerated() {
      let file = try open(listed)
      try file.resize(to: listed.size)
      let known = notes.committed(bases[number])?.blocks
      var request = BlockTransfer.Request(path: listed.path, size: listed.size)
      request.key = known?.key ?? request.key
      if listed.size <= room {
        room -= listed.size
        let blank = [UInt8](repeating: 0, count: Self.digestRange(of: 0..<listed.size).count)
        noted.withLock { $0[number] = .init(key: request.key, size: listed.size, base: bases[number], digests: blank) }
      }
      try await channel.send(Array(try JSONEncoder().encode(request)))
      for segment in request.segments {
        let digests = try Self.digests(of: segment, in: file, key: request.key, known: known)
        note(digests, at: segment.lowerBound, of: number)
        try await channel.send(digests)
      }
    }
    try await channel.send([])
  }

  private static func digests(
    of segment: Range<Int>, in file: BlockFile, key: Data, known: TransferNotes.Blocks?
  ) throws -> [UInt8] {
    // Reuse the digests cached from the last transfer, unless the file has shrunk to end in the middle of a block. That
    // changes the last block's digest.
    let endsWithBlock = segment.upperBound % BlockTransfer.blockBytes == 0
    if let known, segment.upperBound == known.size || segment.upperBound < known.size && endsWithBlock {
      return Array(known.digests[digestRange(of: segment)])
    }
    return try ThreadPriority.background.effective.run {
      var digests: [UInt8] = []
      // If a read fails, send only the digests computed so far. The sender then resends the segment's remaining blocks.
      try? file.forEachBlock(in: segment, key: key) { _, _, digest in digests += digest }
      return digests
    }
  }

  /// Maps a block-aligned range of a file's bytes to the matching range in the file's concatenated digests.
  private static func digestRange(of bytes: Range<Int>) -> Range<Int> {
    let first = bytes.lowerBound / BlockTransfer.blockBytes
    let end = (bytes.upperBound + BlockTransfer.blockBytes - 1) / BlockTransfer.blockBytes
    return first * BlockTransfer.digestBytes..<end * BlockTransfer.digestBytes
  }

  private func note(_ digests: [UInt8], at offset: Int, of number: Int) {
    let start = Self.digestRange(of: offset..<offset).lowerBound
    noted.withLock { $0[number]?.digests.replaceSubrange(start..<start + digests.count, with: digests) }
  }

  private func noteWrite(of block: UnsafeRawBufferPointer, at offset: Int, of number: Int) throws {
    guard let key = noted.withLock({ $0[number]?.key }) else { return }
    note(Array(try BlockDigester(key: key).digest(of: block)), at: offset, of: number)
    noted.withLock { noted in
      let isAdjacent = noted[number]?.written.last?.upperBound == offset
      let start = isAdjacent ? noted[number]?.written.removeLast().lowerBound : nil
      noted[number]?.written.append((start ?? offset)..<offset + block.count)
    }
  }

  private func receiveRecords() async throws {
    var unreadable: Set<Int> = []
    var pending: [UInt8] = []
    var opened: (number: Int, file: BlockFile)?

    func apply(_ record: UnsafeRawBufferPointer) throws {
      let header = Header(record)
      if !files.indices.contains(header.file) { throw BlockTransfer.malformed }
      if header.offset == Header.unreadable {
        unreadable.insert(header.file)
        return
      }
      let listed = files[header.file]
      guard (0..<listed.size).contains(header.offset), header.offset % BlockTransfer.blockBytes == 0 else {
        throw BlockTransfer.malformed
      }
      if opened?.number != header.file { opened = (header.file, try open(listed)) }
      let block = UnsafeRawBufferPointer(rebasing: record.dropFirst(Header.byteCount))
      let contents = UnsafeRawBufferPointer(rebasing: block.prefix(listed.size - header.offset))
      try opened?.file.write(contents, at: header.offset)
      try noteWrite(of: block, at: header.offset, of: header.file)
    }

    try await BlockTransfer.runZstd("--decompress", input: forwardFrames) { output in
      let length = BlockTransfer.recordBytes
      for try await piece in output {
        pending += piece
        let whole = pending.count - pending.count % length
        try pending.withUnsafeBytes { bytes in
          for start in stride(from: 0, to: whole, by: length) {
            try apply(UnsafeRawBufferPointer(rebasing: bytes[start..<start + length]))
          }
        }
        pending.removeFirst(whole)
      }
    }
    if !pending.isEmpty { throw BlockTransfer.malformed }
    for (number, file) in files.enumerated() {
      try open(file).setModificationTime(unreadable.contains(number) ? file.otherTime : file.modificationTime)
      if !unreadable.contains(number), let blocks = noted.withLock({ $0[number] }) { notes.add(blocks) }
    }
  }

  private func forwardFrames(to write: ArchiveWriter) async throws {
    while true {
      let frame = try await channel.receive(atMost: BlockTransfer.mostFrameBytes)
      if frame.isEmpty { return }
      try await write(frame)
    }
  }
}
