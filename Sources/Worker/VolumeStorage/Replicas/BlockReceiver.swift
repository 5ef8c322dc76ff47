import ChildProcess
import ClusterModel
import FileCopy
import Foundation
import SystemPackage

/// The receiving end of a `BlockTransfer`.
struct BlockReceiver: Sendable {
  private typealias Header = BlockTransfer.RecordHeader

  let files: [ListedFile]
  let tree: Inode
  let channel: any FrameChannel

  /// Updates the files in place. Each that is complete then gets the sender's mtime, so that rsync skips its contents.
  /// Nothing is written after it has returned or thrown.
  func run() async throws {
    try await withThrowingDiscardingTaskGroup { group in
      group.addTask {
        // A broken connection fails `receiveRecords` too, which knows whether zstd was the cause.
        do { try await BlockingExecutor.run(sendRequests) } catch is WarrenError {}
      }
      group.addTask { try await BlockingExecutor.run(receiveRecords) }
    }
  }

  private func open(_ file: ListedFile) throws -> BlockFile {
    try BlockFile(at: file.path, in: tree, access: .readWrite)
  }

  private func sendRequests() async throws {
    for listed in files {
      let file = try open(listed)
      try file.resize(to: listed.size)
      let request = BlockTransfer.Request(path: listed.path, size: listed.size)
      try await channel.send(Array(try JSONEncoder().encode(request)))
      for segment in request.segments {
        let digests = try ThreadPriority.background.run {
          var digests: [UInt8] = []
          // A segment that this disk cannot read gets too few digests, so its other blocks are sent and written again.
          try? file.forEachBlock(in: segment, key: request.key) { _, _, digest in digests += digest }
          return digests
        }
        try await channel.send(digests)
      }
    }
    try await channel.send([])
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
      if !(0..<listed.size).contains(header.offset) { throw BlockTransfer.malformed }
      if opened?.number != header.file { opened = (header.file, try open(listed)) }
      let block = record.dropFirst(Header.byteCount).prefix(listed.size - header.offset)
      try opened?.file.write(UnsafeRawBufferPointer(rebasing: block), at: header.offset)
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
