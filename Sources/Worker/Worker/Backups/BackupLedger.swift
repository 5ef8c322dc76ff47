import ClusterModel
import Logging

/// The results of the node's backups. They are kept both in the journal and in memory, so that they are not lost when
/// the journal's disk is full.
actor BackupLedger {
  static let interruption = "the backup was interrupted, because Warren stopped on its node; it will be tried again"
  /// The maximum number of records in a report. Even if each record has a 2 KiB error message, the report stays within
  /// the 32 KiB limit that task reports have.
  private static let recordsPerReport = 12

  private(set) var records: [BackupRecord.ID: BackupRecord] = [:]
  private let journal: Journal
  private let table: JournalTable<BackupRecord>
  private let logger: Logger
  private var isLoaded = false
  private var unreported: Set<BackupRecord.ID> = []
  private let wakeUps = ChangeSignal()

  init(_ journal: Journal, logger: Logger) {
    self.journal = journal
    self.logger = logger
    table = JournalTable("backup records", journal.backupRecords, logger: logger)
  }

  /// Loads the records from the journal, once. If a record is lost, its backup just runs again.
  func load() async {
    if isLoaded { return }
    isLoaded = true
    for var record in (try? await journal.backupRecords.read().records) ?? [] {
      if record.isRunning { record.fail(Self.interruption) }
      records[record.id] = record
    }
  }

  /// Deletes all records except those with these ids. Then reports the remaining records again, because the leader may
  /// lack them after a new session or a change of plan.
  func keep(_ ids: Set<BackupRecord.ID>) async {
    let removed = records.keys.filter { !ids.contains($0) }
    for id in removed { records[id] = nil }
    unreported = Set(records.keys)
    wakeUps.send()
    _ = await table.save(Changes(removed: removed), isComplete: false)
  }

  @discardableResult
  func update(_ blank: BackupRecord, _ change: @Sendable (inout BackupRecord) -> Void) async -> BackupRecord {
    var record = records[blank.id] ?? blank
    change(&record)
    records[record.id] = record
    if !record.isRunning {
      // The log leaves out the error, which may quote the output of a dump command.
      let fields: Logger.Metadata = ["volume": "\(record.subject)", "destination": "\(record.destinationID)"]
      let isGood = record.error.isEmpty
      logger.log(level: isGood ? .info : .error, isGood ? "backup.saved" : "backup.failed", metadata: fields)
    }
    _ = await table.save(Changes(updated: [record]), isComplete: false)
    unreported.insert(record.id)
    wakeUps.send()
    return record
  }

  /// Sends each changed record, and retries until the leader acknowledges it. Runs until cancelled.
  func report(to send: BackupReconciler.Report, clock: any Clock<Duration>) async {
    for await _ in wakeUps.stream {
      while !unreported.isEmpty, !Task.isCancelled {
        let ids = Array(unreported.prefix(Self.recordsPerReport))
        unreported.subtract(ids)
        do { try await send(ids.compactMap { records[$0] }) } catch {
          unreported.formUnion(ids)
          logger.debug("backup.not-reported", metadata: ["error": "\(error)"])
          try? await clock.sleep(for: .seconds(2))
        }
      }
    }
  }
}
