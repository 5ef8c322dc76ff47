package import ClusterModel
package import ClusterStore

/// Counts the audit records that this manager failed to store, and later stores one record with that count. A failure
/// does not block the call, because an administrator needs `exec` most when the disk is full.
package actor AuditGap {
  private static let retryDelay = Duration.seconds(5)

  private let node: NodeID
  private let store: ClusterStore
  private let clock: any Clock<Duration>
  private var missing: Set<AuditRecord.ID> = []
  /// The number of missing records whose ids did not fit in `missing`, which holds `AuditRecord.mostKept` ids.
  private var further = 0
  private var isRetrying = false

  package init(node: NodeID, store: ClusterStore, clock: any Clock<Duration> = .continuous) {
    self.node = node
    self.store = store
    self.clock = clock
  }

  func add(_ record: AuditRecord.ID) {
    if missing.count < AuditRecord.mostKept { missing.insert(record) } else { further += 1 }
    if isRetrying { return }
    isRetrying = true
    // Detach, so that the retry task does not inherit the current call's `TransactionReviewer`.
    Task.detached { [weak self, clock] in
      while (try? await clock.sleep(for: Self.retryDelay)) != nil, await self?.record() == false {}
    }
  }

  /// Stores a record of the gap, and returns whether all missing records are now accounted for.
  private func record() async -> Bool {
    let known = missing
    let counted = further
    do {
      try await store.update { [node] transaction in
        // A write that timed out may have been stored after all.
        let count = known.count { transaction.view.auditRecords[$0] == nil } + counted
        if count == 0 { return }
        var record = AuditRecord(id: .random(), caller: "node/\(node)", action: "audit gap")
        record.object = "\(count) \(count == 1 ? "call" : "calls")"
        record.reason = "not stored; see the lines 'audit' in the log of \(node)"
        record.result = .failed
        try transaction.put(record)
      }
    } catch {
      return false
    }
    missing.subtract(known)
    further -= counted
    isRetrying = !missing.isEmpty || further > 0
    return !isRetrying
  }
}
