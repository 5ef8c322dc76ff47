import Foundation
import Synchronization

/// Digests of a replica's large files, which the standby node notes down while a transfer updates those files. With
/// these notes, the next transfer reads each file twice instead of six times. See docs/design/copies.md.
///
/// A note only saves work: verification still reads the files of both trees. A note is used only if its transfer was
/// committed, and only if the file's `FileStamp` has not changed since the file was verified.
package final class TransferNotes: Sendable {
  /// What a `BlockTransfer` knows about a file that it has updated.
  struct Blocks: Sendable {
    /// The cryptographic key with which `digests` were computed.
    let key: Data
    let size: Int
    /// The file's version before the transfer.
    let base: FileStamp.Version
    /// The digests of all the file's blocks, concatenated.
    var digests: [UInt8]
    var written: [Range<Int>] = []
  }

  /// The answer to the primary's `DigestRequest` about a file.
  struct Proof: Sendable {
    let version: FileStamp.Version
    let key: Data
    let digest: Data
  }

  /// Notes are kept for at most this many bytes of files. The notes need 0.1 % of the files' size in memory, and up to
  /// 0.2 % more if the writes are scattered.
  static let mostFileBytes = 32 << 30

  private struct Note {
    let blocks: Blocks
    var proof: Proof?
  }

  private struct State {
    /// The notes of the last committed transfer, keyed by the identity of each file in the `incoming` tree.
    var committed: [FileStamp.Identity: Note] = [:]
    var pending: [FileStamp.Identity: Note] = [:]
  }

  private let state = Mutex(State())

  package init() {}

  /// The part of `mostFileBytes` that the current transfer has not used yet.
  var room: Int { Self.mostFileBytes - state.withLock { $0.pending.values.map(\.blocks.size).reduce(0, +) } }

  var hasPending: Bool { state.withLock { !$0.pending.isEmpty } }
  var hasCommitted: Bool { state.withLock { !$0.committed.isEmpty } }

  /// The byte ranges that the last committed transfer changed in each file.
  var patches: [FileStamp.Identity: FilePatch] {
    state.withLock { $0.committed }.compactMapValues { note in
      note.proof.map { FilePatch(from: note.blocks.base, to: $0.version, ranges: note.blocks.written) }
    }
  }

  /// The last committed transfer's note about a file, or nil if the file has changed since that transfer.
  func committed(_ version: FileStamp.Version) -> (blocks: Blocks, proof: Proof)? {
    guard let note = state.withLock({ $0.committed[version.identity] }), let proof = note.proof else { return nil }
    return proof.version == version ? (note.blocks, proof) : nil
  }

  func add(_ blocks: Blocks) { state.withLock { $0.pending[blocks.base.identity] = Note(blocks: blocks) } }

  func add(_ proof: Proof) { state.withLock { $0.pending[proof.version.identity]?.proof = proof } }

  func commit() { state.withLock { $0 = State(committed: $0.pending) } }

  func discard() { state.withLock { $0 = State() } }
}
