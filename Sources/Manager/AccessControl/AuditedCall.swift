package import ClusterModel
package import ClusterStore
package import Logging
import ManagerCore
import NIOConcurrencyHelpers

/// Writes one call's audit record to this manager's log and to the store.
package final class AuditedCall: TransactionReviewer {
  private struct State {
    var record: AuditRecord
    /// Whether the record has been logged. It is also in the store, unless that write failed.
    var isRecorded = false
    var reviewed: AuditRecord?
    /// Whether the call has ended. If a Swift task outlives the call, its later transactions are not reviewed.
    var hasEnded = false
    var hasFailedPart = false
    /// The operations that the call has started.
    var operations: [OperationID] = []
  }

  /// Limits the wait for the record's write, because a manager without a quorum must still answer.
  private static let writeTimeout = Duration.seconds(3)

  private let store: ClusterStore
  private let logger: Logger
  private let deployer: Deployer?
  private let disks: DiskAdmission?
  private let gap: AuditGap?
  private let recordsChanges: Bool
  private let state: NIOLockedValueBox<State>

  package var caller: String { state.withLockedValue { $0.hasEnded ? "" : $0.record.caller } }

  /// - Parameter recordsChanges: false for a call that is recorded only if it is refused.
  package init(
    _ record: AuditRecord, recordsChanges: Bool, deployer: Deployer?, disks: DiskAdmission? = nil, gap: AuditGap? = nil,
    store: ClusterStore, logger: Logger
  ) {
    self.disks = disks
    self.gap = gap
    self.store = store
    self.logger = logger
    self.deployer = deployer
    self.recordsChanges = recordsChanges
    state = NIOLockedValueBox(State(record: record))
  }

  /// Completes the record of a call whose caller has no certificate yet.
  package func attribute(to caller: String?, object: String) {
    state.withLockedValue {
      $0.record.caller = caller ?? $0.record.caller
      $0.record.object = object
    }
  }

  package func review(_ transaction: inout StoreTransaction) throws {
    let current = state.withLockedValue { $0 }
    if current.hasEnded { return }
    try deployer?.review(transaction)
    try disks?.review(transaction)
    let changes = transaction.changes
    for case .operation(nil, let new?) in changes { state.withLockedValue { $0.operations.append(new.id) } }
    guard recordsChanges, !current.isRecorded else { return }
    var record = current.record
    record.isAccepted = changes.contains(where: \.beginsWork)
    // The request does not contain the name of a new context or certificate, so take it from the transaction.
    if record.object.isEmpty { record.object = Self.createdObjects(in: changes) }
    if transaction.view.auditRecords[record.id] == nil { try transaction.put(record) }
    state.withLockedValue { $0.reviewed = record }
  }

  package func committed() {
    guard let record = state.withLockedValue({ $0.reviewed.take() }) else { return }
    state.withLockedValue {
      $0.record = record
      $0.isRecorded = true
    }
    log(record)
  }

  /// Records a call before it acts outside the store, so that a crash cannot leave the action unrecorded.
  package func begin() async { await write { $0.result = .started } }

  /// Sets the object that the record names. Used when only the handler can find out, as with the images in an uploaded
  /// archive.
  package func name(object: String) { state.withLockedValue { $0.record.object = object.clipped(toBytes: 200) } }

  /// Records the call as failed when it ends. For a call that reports a failure in its answer, and not as an error.
  package func noteFailure() { state.withLockedValue { $0.hasFailedPart = true } }

  /// - Parameter error: nil if the call has ended without an error.
  package func end(_ error: (any Error)?) async {
    let last = state.withLockedValue { state in
      defer { state.hasEnded = true }
      return state
    }
    if last.hasEnded { return }
    let failure = (error ?? (last.hasFailedPart ? WarrenError(.failedPrecondition, "") : nil)).map {
      $0 as? WarrenError ?? WarrenError($0 is CancellationError ? .cancelled : .internalError, "")
    }
    if let failure, failure.code == .permissionDenied {
      // Write a refusal as a separate record, because the audit log limits refusals separately from other records.
      if last.isRecorded { await write { $0.result = .failed } }
      return await write {
        if last.isRecorded { $0 = Self.copy(of: $0) }
        $0.result = .denied
        $0.reason = String(failure.message.split(separator: "; nothing").first ?? "").clipped(toBytes: 300)
      }
    }
    guard last.isRecorded, failure != nil || last.record.result == .started else { return }
    let leavesWork = last.operations.contains { store.view.operation($0)?.isFinished == false }
    // Store only the error's code, since its message may quote a secret value.
    await write {
      $0.isAccepted = failure == nil && leavesWork
      $0.result = failure == nil ? .ok : .failed
      $0.reason = failure?.code.rawValue ?? ""
    }
  }

  private func write(_ change: (inout AuditRecord) -> Void) async {
    let record = state.withLockedValue { state in
      change(&state.record)
      state.isRecorded = true
      return state.record
    }
    log(record)
    // Detach, so that the write survives the call's cancellation and is not itself reviewed.
    let update = Task.detached { [store] in
      try await withDeadline(Self.writeTimeout) {
        try await store.update { transaction in
          var record = record
          record.meta = transaction.view.auditRecords[record.id]?.meta ?? Meta()
          try transaction.put(record)
        }
      }
    }
    if case .failure(let error) = await update.result {
      logger.warning("audit.not-stored", metadata: ["id": "\(record.id)", "reason": "\(error)"])
      await gap?.add(record.id)
    }
  }

  private func log(_ record: AuditRecord) {
    let result = record.result == .ok && record.isAccepted ? "accepted" : "\(record.result)"
    let fields = [
      "id": record.id.rawValue, "caller": record.caller, "serial": record.serial, "action": record.action,
      "object": record.object, "result": result, "reason": record.reason,
    ]
    logger.notice("audit", metadata: fields.filter { !$0.value.isEmpty }.mapValues { .string($0) })
  }

  private static func copy(of record: AuditRecord) -> AuditRecord {
    var copy = AuditRecord(id: .random(), caller: record.caller, action: record.action)
    copy.serial = record.serial
    copy.object = record.object
    copy.stacks = record.stacks
    return copy
  }

  private static func createdObjects(in changes: [StoreChange]) -> String {
    let names: [String] = changes.compactMap { change in
      switch change {
      case .context(nil, let new?): "\(new.role) \(new.name)"
      case .certificate(_, let new?): new.name
      default: nil
      }
    }
    return names.abridgedList
  }
}

extension StoreChange {
  /// Whether the leader or a node has work to do before this change has its effect.
  fileprivate var beginsWork: Bool {
    switch self {
    case .service: true
    case .operation(_, let new?): !new.isFinished
    case .node(let old?, let new?):
      old.roles != new.roles || new.leaving || new.availability == .drain && old.availability != .drain
    default: false
    }
  }
}
