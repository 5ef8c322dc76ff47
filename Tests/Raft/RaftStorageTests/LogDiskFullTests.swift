import ClusterModel
import Foundation
import Glibc
import Testing

@testable import RaftStorage

/// Needs root: mounts a small tmpfs.
struct LogDiskFullTests {
  /// The failure must be reported, because a log without a mark is taken for a copy at the next start.
  @Test func recordingTheLastAcknowledgedIndexForTheFirstTimeThrowsIfTheDiskIsFull() throws {
    let mark = try AcknowledgedMark(path: "/dev/full", of: try FileSystem.identity(of: "/dev/full"))
    let error = #expect(throws: WarrenError.self) { try mark.establish(1, in: "/tmp") }
    #expect(error?.code == .resourceExhausted)
  }

  /// Another program takes all space that is released, also while the log is closed.
  @Test func reservedSpaceLetsTheLogBeWrittenAndReopenedOnAFullDisk() async throws {
    let scratch = ScratchLog()
    try FileManager.default.createDirectory(atPath: scratch.directory, withIntermediateDirectories: true)
    try #require(mount("tmpfs", scratch.directory, "tmpfs", 0, "size=32m") == 0, "run the tests as root")
    defer { umount2(scratch.directory, Int32(MNT_DETACH)) }
    func fill() {
      let file = open(scratch.directory + "/filler", O_CREAT | O_WRONLY | O_APPEND, 0o600)
      let zeros = [UInt8](repeating: 0, count: 4096)
      while write(file, zeros, zeros.count) > 0 {}
      close(file)
    }
    var log = try scratch.create()
    try await log.renewReserve()
    // The entries pass through the write-ahead log several times over.
    for round in 0..<4 as Range<UInt64> {
      for index in round * 300 + 1...round * 300 + 300 {
        fill()
        try log.append(entries(index...index, size: 3000))
        try log.checkpointIfNeeded()
      }
      try log.close()
      fill()
      log = try scratch.open()
      fill()
    }
    #expect(try log.everything() == entries(1...1200, size: 3000))
    try log.close()
  }

  @Test func theLogRefusesWritesOnAFullDiskAndThenRecovers() throws {
    let scratch = ScratchLog()
    try FileManager.default.createDirectory(atPath: scratch.directory, withIntermediateDirectories: true)
    try #require(mount("tmpfs", scratch.directory, "tmpfs", 0, "size=2m") == 0, "run the tests as root")
    defer { umount2(scratch.directory, Int32(MNT_DETACH)) }
    let log = try scratch.create()
    try log.append(entries(1...10, size: 1000))

    let filler = scratch.directory + "/filler"
    let file = open(filler, O_CREAT | O_WRONLY, 0o600)
    let zeros = [UInt8](repeating: 0, count: 4096)
    while write(file, zeros, zeros.count) > 0 {}
    close(file)

    for _ in 0..<3 {
      let error = #expect(throws: WarrenError.self) { try log.append(entries(11...200, size: 4000)) }
      #expect(error?.code == .resourceExhausted)
      #expect(error?.message.contains("full") == true)
    }
    #expect(log.lastIndex == 10)
    #expect(try log.everything() == entries(1...10, size: 1000))

    unlink(filler)
    try log.append(entries(11...20, size: 1000))
    try log.close()
    let again = try scratch.open()
    #expect(try again.everything() == entries(1...20, size: 1000))
    try again.close()
  }
}
