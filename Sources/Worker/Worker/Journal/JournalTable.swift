import ClusterModel
import Logging

/// Writes one kind of record to the journal. Changes that could not be written are kept for the next call.
actor JournalTable<Record: Identifiable & Equatable & Sendable> where Record.ID: Sendable {
  private let name: String
  private let rows: Journal.Rows<Record>
  private let logger: Logger
  private var updated: [Record.ID: Record] = [:]
  private var removed: Set<Record.ID> = []
  /// Whether `updated` is the table's complete content, so that all other rows must be deleted.
  private var isComplete = false
  private var lastWrite: Task<Bool, Never>?

  init(_ name: String, _ rows: Journal.Rows<Record>, logger: Logger) {
    self.name = name
    self.rows = rows
    self.logger = logger
  }

  /// Writes these changes together with any that earlier calls failed to write. Calls are serialized.
  /// - Returns: false when the write failed.
  func save(_ changes: Changes<Record>, isComplete: Bool) async -> Bool {
    let previous = lastWrite
    let write = Task {
      _ = await previous?.value
      merge(changes, isComplete: isComplete)
      return await flush()
    }
    lastWrite = write
    return await write.value
  }

  private func merge(_ changes: Changes<Record>, isComplete: Bool) {
    if isComplete { reset(isComplete: true) }
    for id in changes.removed {
      updated[id] = nil
      removed.insert(id)
    }
    for record in changes.updated {
      updated[record.id] = record
      removed.remove(record.id)
    }
  }

  private func flush() async -> Bool {
    do {
      let changes = try await unsaved()
      if !changes.isEmpty { try await rows.write(changes) }
      reset(isComplete: false)
      return true
    } catch {
      logger.warning("journal.write-failed", metadata: ["kind": "\(name)", "error": "\(error)"])
      return false
    }
  }

  private func unsaved() async throws -> Changes<Record> {
    guard isComplete else { return Changes(updated: Array(updated.values), removed: Array(removed)) }
    // Write only what changed. Each new session resends the complete state, and an idle node must not write to disk.
    let contents = try await rows.read()
    let stored = Dictionary(contents.records.map { ($0.id, $0) }) { $1 }
    return Changes(
      updated: updated.values.filter { stored[$0.id] != $0 },
      removed: (stored.keys + contents.unreadable).filter { updated[$0] == nil })
  }

  private func reset(isComplete: Bool) {
    updated = [:]
    removed = []
    self.isComplete = isComplete
  }
}
