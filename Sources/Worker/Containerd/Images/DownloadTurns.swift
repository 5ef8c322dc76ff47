import ClusterModel
import NIOConcurrencyHelpers
import OCI

/// Lets one download at a time write a blob. Who comes meanwhile waits, however long it takes, and then finds the blob
/// or goes on with it.
///
/// containerd refuses a second writer at once, and who asks it again and again keeps it from everything else.
final class DownloadTurns: Sendable {
  private struct Turn {
    /// The first has its turn without it.
    let gate = Gate(limit: 0)
    /// Who writes the blob, and who waits.
    var users = 1
  }
  private let turns = NIOLockedValueBox<[Digest: Turn]>([:])

  /// - Throws: `CancellationError`; then it is not one's turn.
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

  /// - Returns: whether nobody else writes the blob; then it is one's turn.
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
