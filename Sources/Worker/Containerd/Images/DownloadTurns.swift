import ClusterModel
import NIOConcurrencyHelpers
import OCI

/// Lets one download at a time write a blob. Later downloads wait without a time limit, and then find the blob complete
/// or resume it.
///
/// containerd refuses a second writer at once, and retrying in a loop would starve its other work.
final class DownloadTurns: Sendable {
  private struct Turn {
    /// The gate at which later downloads wait. Its limit is 0, because the first download bypasses it.
    let gate = Gate(limit: 0)
    /// The number of downloads that write the blob or wait for it.
    var users = 1
  }
  private let turns = NIOLockedValueBox<[Digest: Turn]>([:])

  /// Waits for the caller's turn to write the blob. A cancelled caller gets no turn, and must not call `leave`.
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

  /// Takes the turn only if no other download writes the blob, and returns whether it did.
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
