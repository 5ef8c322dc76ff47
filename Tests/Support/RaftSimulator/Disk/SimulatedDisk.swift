package import Raft
package import SimulationEngine

/// A disk on which only synced writes are sure to survive a crash. Later ones are kept, lost or torn.
///
/// The written and the synced state are kept separately, and each write is applied to both in turn, so that a sync need
/// not copy the whole log.
package final class SimulatedDisk {
  /// The content including unsynced writes, as a page cache would show it.
  package private(set) var written = DiskContents()
  /// The content that survives any crash.
  package private(set) var synced = DiskContents()
  package private(set) var unsynced: [DiskWrite] = []
  /// The number of `unsynced` writes that the running sync covers; nil if no sync is running.
  package private(set) var syncing: Int?
  /// Whether a bit has flipped, so that reads fail as they would on a bad checksum.
  package var isDamaged = false

  package init() {}

  /// Prepares a founding member's disk before its first start.
  package func format(_ snapshot: Snapshot) {
    synced.apply(
      DiskWrite(hardState: HardState(term: snapshot.metadata.term, commit: snapshot.metadata.index), snapshot: snapshot)
    )
    written = synced
  }

  package func write(_ write: DiskWrite) {
    written.apply(write)
    unsynced.append(write)
  }

  /// Begins to sync what was written so far; later writes wait for the next sync.
  package func beginSync() { syncing = unsynced.count }

  /// Completes the sync, and returns the writes that are now durable.
  package func endSync() -> ArraySlice<DiskWrite> {
    let count = syncing ?? 0
    let durable = unsynced[..<count]
    for write in durable { synced.apply(write) }
    unsynced.removeFirst(count)
    syncing = nil
    return durable
  }

  /// Simulates a power failure: a prefix of the unsynced writes survives, and perhaps part of the next one.
  package func crash(random: inout SimulationRandom, count: (Fault) -> Void) {
    let kept = random.int(in: 0...unsynced.count)
    for write in unsynced[..<kept] { synced.apply(write) }
    if kept < unsynced.count {
      if random.chance(50), let part = Self.torn(unsynced[kept], random: &random) {
        count(.tornWrite)
        synced.apply(part)
      } else {
        count(.lostWrite)
      }
    }
    // Cap a commit index that survived without its entries. The member learns it again.
    synced.hardState.commit = min(synced.hardState.commit, synced.lastIndex)
    written = synced
    unsynced = []
    syncing = nil
  }

  /// Returns the part of a write that survives tearing; nil if nothing does. Snapshot writes are atomic. The hard state
  /// is one sector and is written first, and the entries may end early. The commit index is capped at the surviving
  /// entries, because the old entries after them are not the committed ones.
  private static func torn(_ write: DiskWrite, random: inout SimulationRandom) -> DiskWrite? {
    guard write.snapshot == nil, write.compaction == nil, write.parts == nil else { return nil }
    var part = write
    part.entries.removeLast(random.int(in: 0...write.entries.count))
    if part.entries.count < write.entries.count, let state = part.hardState {
      part.hardState?.commit = min(state.commit, write.entries[part.entries.count].index - 1)
    }
    return part.isEmpty ? nil : part
  }
}
