import ImageArchives
import NIOConcurrencyHelpers
import OCI
import Testing

@testable import Containerd

@Suite struct DownloadTurnsTests {
  @Test func onlyOneDownloadAtATimeWritesABlob() async throws {
    let (turns, blob) = (DownloadTurns(), Digest(of: [1]))
    let writers = NIOLockedValueBox(0)
    try await withThrowingTaskGroup(of: Void.self) { group in
      for _ in 0..<100 {
        group.addTask {
          try await turns.enter(blob)
          defer { turns.leave(blob) }
          writers.withLockedValue { $0 += 1 }
          await Task.yield()
          #expect(writers.withLockedValue { $0 } == 1)
          writers.withLockedValue { $0 -= 1 }
        }
      }
      try await group.waitForAll()
    }
  }

  @Test func aCancelledDownloadDoesNotBlockTheNextDownloadOfTheSameBlob() async throws {
    let (turns, blob) = (DownloadTurns(), Digest(of: [1]))
    try await turns.enter(blob)
    // A different blob does not wait.
    #expect(turns.enterIfFree(Digest(of: [2])) && !turns.enterIfFree(blob))
    let impatient = Task { try await turns.enter(blob) }
    let next = Task { try await turns.enter(blob) }
    impatient.cancel()
    await #expect(throws: CancellationError.self) { try await impatient.value }
    turns.leave(blob)
    try await next.value
  }
}
