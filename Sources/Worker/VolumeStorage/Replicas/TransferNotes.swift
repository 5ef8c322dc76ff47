import Foundation
import Synchronization

/// Notes that a standby node keeps about a replica's large files, taken during the transfer that updated them. With
/// these notes, the next transfer reads each file twice instead of six times. See docs/design/copies.md.
///
/// A note only saves work, and the verification of both trees still reads the files. A note is used only if its
/// transfer was committed, and only while its file still has the stamp that was verified.
package final class TransferNotes: Sendable {
  /// What a `BlockTransfer` knows about a file that it has updated.
  struct Blocks: Sendable {
    /// The key under which `digests` were computed.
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

  /// The limit on the total size of noted files. Notes take 0.1 % of that, and up to 0.2 % more for scattered writes.
  static let mostFileBytes = 32 << 30

  private struct Note {
    let blocks: Blocks
    var proof: Proof?
  }

  private struct State {
    /// The notes of the last committed transfer. Like `pending`, they are keyed by the file in `incoming`.
    var committed: [FileStamp.Identity: Note] = [:]
    var pending: [FileStamp.Identity: Note] = [:]
  }

  private let state = Mutex(State())

  package init() {}

  /// How many more bytes of files this transfer may take notes for.
  var room: Int { Self.mostFileBytes - state.withLock { $0.pending.values.map(\.blocks.size).reduce(0, +) } }

  var hasPending: Bool { state.withLock { !$0.pending.isEmpty } }
  var hasCommitted: Bool { state.withLock { !$0.committed.isEmpty } }

  /// The byte ranges that the last committed transfer changed in each file.
  var patches: [FileStamp.Identity: FilePatch] {
    state.withLock { $0.committed }.compactMapValues { note in
      note.proof.map { FilePatch(from: note.blocks.base, to: $0.version, ranges: note.blocks.written) }
    }
  }

  /// The last transfer's note about a file that has not changed since.
  func committed(_ version: FileStamp.Version) -> (blocks: Blocks, proof: Proof)? {
    guard let note = state.withLock({ $0.committed[version.identity] }), let proof = note.proof else { return nil }
    return proof.version == version ? (note.blocks, proof) : nil
  }

  func add(_ blocks: Blocks) { state.withLock { $0.pending[blocks.base.identity] = Note(blocks: blocks) } }

  func add(_ proof: Proof) { state.withLock { $0.pending[proof.version.identity]?.proof = proof } }

  /// Keeps this transfer's notes for the next one.
  func commit() { state.withLock { $0 = State(committed: $0.pending) } }

  func discard() { state.withLock { $0 = State() } }
}
