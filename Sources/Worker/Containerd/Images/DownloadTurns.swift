import ClusterModel
import NIOConcurrencyHelpers
import OCI

/// A lock per blob, so that only one download writes a blob at a time. Other downloads wait without a time limit. By
/// their turn, the blob is either complete or can be resumed.
///
/// Without the lock, containerd would reject the second writer, and a retry loop would starve containerd's other work.
final class DownloadTurns: Sendable {
  private struct Turn {
    /// The semaphore on which other downloads wait. Its limit is 0, because the first download never enters it.
    let gate = Gate(limit: 0)
    /// The number of downloads that write the blob or wait for it.
    var users = 1
  }
  private let turns = NIOLockedValueBox<[Digest: Turn]>([:])

  /// Waits for the blob's lock. After a cancellation the caller does not hold the lock, and must not call `leave`.
  func enter(_ blob: Digest) async throws {
    let gate: Gate? = turns.withLockedValue { turns in
      turns[blob]?.users += 1
      if let turn = turns[blob] { return turn.gate }
      turns[blob] = Turn()
      return nil
    }
    do { try await gate?.enter() } catch {
      _ = forget(blob)
      throw error
    }
  }

  /// Takes the blob's lock if it is free. Returns whether the lock was taken.
  func enterIfFree(_ blob: Digest) -> Bool {
    turns.withLockedValue { turns in
      if turns[blob] != nil { return false }
      turns[blob] = Turn()
      return true
    }
  }

  func leave(_ blob: Digest) { forget(blob)?.leave() }

  private func forget(_ blob: Digest) -> Gate? {
    turns.withLockedValue { turns in
      let gate = turns[blob]?.gate
      turns[blob]?.users -= 1
      if turns[blob]?.users == 0 { turns[blob] = nil }
      return gate
    }
  }
}
