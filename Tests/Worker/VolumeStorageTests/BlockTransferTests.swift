import ClusterModel
import Foundation
import Synchronization
import Testing

@testable import VolumeStorage

@Suite struct BlockTransferTests {
  /// One end of a connection in memory.
  private final class End: FrameChannel {
    let incoming: AsyncStream<[UInt8]>
    let outgoing: AsyncStream<[UInt8]>.Continuation
    let sentBytes = Mutex(0)

    init(_ incoming: AsyncStream<[UInt8]>, _ outgoing: AsyncStream<[UInt8]>.Continuation) {
      self.incoming = incoming
      self.outgoing = outgoing
    }

    func send(_ bytes: [UInt8]) {
      sentBytes.withLock { $0 += bytes.count }
      outgoing.yield(bytes)
    }

    func receive(atMost limit: Int) async throws -> [UInt8] {
      for await frame in incoming { return frame }
      try Task.checkCancellation()
      throw WarrenError(.unavailable, "closed")
    }
  }

  private let scratch: Scratch
  private let sender: End
  private let receiver: End
  private var source: OriginalData { OriginalData(ownPath: "\(scratch.base)/source", name: "rows") }

  init() async throws {
    scratch = try Scratch()
    let forth = AsyncStream<[UInt8]>.makeStream()
    let back = AsyncStream<[UInt8]>.makeStream()
    sender = End(back.stream, forth.continuation)
    receiver = End(forth.stream, back.continuation)
    try await scratch.shell("mkdir source incoming; head -c 9000001 /dev/urandom >source/f; cp -a source incoming/data")
  }

  private func preparedTree(in directory: String = "incoming") async throws -> IncomingTree {
    var tree = IncomingTree(OriginalData(ownPath: "\(scratch.base)/\(directory)", name: "rows"))
    try await tree.prepare(try await TreeScan.run(on: source, id: "v", isLive: false, sent: []).files)
    return tree
  }

  private func transfer(to tree: IncomingTree) async throws {
    try #require(tree.wantsBlocks)
    async let sent = BlockSender(of: source, over: sender).run { _ in }
    try await tree.receiveBlocks(over: receiver)
    _ = try await sent
  }

  private func modificationTime(of path: String) async throws -> String {
    try await scratch.shell("stat -c %y \(path)")
  }

  @Test(arguments: [
    "true", "for at in 0 4194303 9000000; do printf ab | dd of=f bs=1 seek=$at conv=notrunc; done",
    "truncate -s 8500000 f", "head -c 20000 /dev/urandom >>f", "dd if=/dev/zero of=f bs=1M seek=7 count=3",
  ])
  func aBlockTransferSendsOnlyTheBlocksThatDiffer(_ change: String) async throws {
    try await scratch.shell("cd source; \(change)")
    try await transfer(to: try await preparedTree())
    try await scratch.shell("cmp source/f incoming/data/f")
    let expected = try await modificationTime(of: "source/f")
    #expect(try await modificationTime(of: "incoming/data/f") == expected)
    #expect(sender.sentBytes.withLock { $0 } < 40_000)
  }

  @Test func aCorruptStreamFailsWithAnErrorThatNamesZstd() async throws {
    let tree = try await preparedTree()
    // zstd's magic number, and then no valid frame.
    sender.send([0x28, 0xb5, 0x2f, 0xfd] + [UInt8](repeating: 0xff, count: 2 << 20))
    let error = await #expect(throws: WarrenError.self) { try await tree.receiveBlocks(over: receiver) }
    #expect(error?.message.hasPrefix("zstd failed") == true)
  }

  @Test(.timeLimit(.minutes(2))) func aBlockTransferReportsAnErrorIfZstdExitsEarly() async throws {
    let error = await #expect(throws: WarrenError.self) {
      try await BlockTransfer.runZstd("--no-such-option") { _ in
        _ = try await receiver.receive(atMost: 1)
      } reading: {
        for try await _ in $0 {}
      }
    }
    #expect(error?.message.hasPrefix("zstd failed") == true)
  }

  @Test func aBlockTransferPreservesHoles() async throws {
    try await scratch.shell("truncate -s 16M source/f; echo end >>source/f; fallocate -p -l 1M source/f")
    try await transfer(to: try await preparedTree())
    try await scratch.shell("cmp source/f incoming/data/f; test $(stat -c %b incoming/data/f) -lt 18000")
  }

  @Test func aBlockTransferIsSkippedIfTheGrownFileWouldNotFitOnTheDisk() async throws {
    try await scratch.shell("mkdir volumes; mount -t tmpfs -o size=12m tmpfs volumes; cp -a source volumes/data")
    #expect(try await preparedTree(in: "volumes").wantsBlocks)
    try await scratch.shell("head -c 4M /dev/urandom >>source/f")
    #expect(try await !preparedTree(in: "volumes").wantsBlocks)
  }

  @Test(arguments: ["rm f", "truncate -s 5M f", "rm f; mkfifo f", "head -c 9M /dev/zero >../other; ln -sf ../other f"])
  func aBlockTransferLeavesUnreadableFilesToRsync(_ change: String) async throws {
    try await scratch.shell("cp -a source/f before")
    let tree = try await preparedTree()
    try await scratch.shell("cd source; \(change)")
    try await transfer(to: tree)
    try await scratch.shell("cmp before incoming/data/f")
    let listed = try await modificationTime(of: "before")
    #expect(try await modificationTime(of: "incoming/data/f") != listed)
  }

  @Test(arguments: ["ln source/f source/g", "truncate -s 1M incoming/data/f"])
  func aBlockTransferSkipsHardLinksAndNewFiles(_ change: String) async throws {
    try await scratch.shell(change)
    #expect(try await !preparedTree().wantsBlocks)
  }

  @Test(arguments: [(0, 9_000_001, true), (0, -2, true), (1, 0, true), (0, 0, false)])
  func aMalformedOrUnfinishedBlockStreamFails(file: Int, offset: Int, isFinished: Bool) async throws {
    let tree = try await preparedTree()
    let block = [UInt8](repeating: 7, count: BlockTransfer.blockBytes)
    let record = BlockTransfer.RecordHeader(file: file, offset: offset).bytes + block
    try await BlockTransfer.runZstd("-1") {
      try await $0(record)
    } reading: {
      for try await piece in $0 { sender.send(piece) }
    }
    if isFinished { sender.send([]) } else { sender.outgoing.finish() }
    await #expect(throws: WarrenError.self) { try await tree.receiveBlocks(over: receiver) }
    let listed = try await modificationTime(of: "source/f")
    #expect(try await modificationTime(of: "incoming/data/f") != listed)
  }
}
