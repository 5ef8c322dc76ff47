import ClusterModel
import Logging

/// Writes the node's desired state to the journal before the reconcilers get it, and loads it at startup.
///
/// This type only reads tasks. Each `TaskSupervisor` writes its own task, together with its progress.
struct JournaledState: Sendable {
  private let journal: Journal
  private let secrets: JournalTable<NodeSecret>
  private let network: JournalTable<NetworkRecord>
  private let ingress: JournalTable<IngressRecord>
  private let catalog: JournalTable<CatalogRecord>
  private let backups: JournalTable<BackupPlan>
  private let standbys: JournalTable<StandbyPlan>
  private let clock: any Clock<Duration>
  private let logger: Logger
  private let failures = ChangeSignal()

  init(_ journal: Journal, clock: any Clock<Duration>, logger: Logger) {
    self.journal = journal
    self.clock = clock
    self.logger = logger
    secrets = JournalTable("secrets", journal.secrets, logger: logger)
    network = JournalTable("network", journal.network, logger: logger)
    ingress = JournalTable("ingress", journal.ingress, logger: logger)
    catalog = JournalTable("catalog", journal.catalog, logger: logger)
    backups = JournalTable("backups", journal.backupPlans, logger: logger)
    standbys = JournalTable("standbys", journal.standbyPlans, logger: logger)
  }

  /// Returns the journal's contents as an assignment with `isComplete` false. The journal may have been lost, so a
  /// missing record does not mean that the record was deleted.
  func load() async throws -> Assignment {
    var state = Assignment()
    let secrets = try await journal.secrets.read()
    // A manager resends unreadable secrets. Until then, only the tasks that need them wait.
    for id in secrets.unreadable { logger.error("secret.unreadable", metadata: ["value": "\(id)"]) }
    state.secrets.updated = secrets.records
    state.network.updated = try await journal.network.read().records
    state.ingress.updated = try await journal.ingress.read().records
    state.catalog.updated = try await journal.catalog.read().records
    state.backups.updated = try await journal.backupPlans.read().records
    state.standbys.updated = try await journal.standbyPlans.read().records
    state.tasks.updated = try await journal.load().map(\.task)
    return state
  }

  /// Writes the assignment. If that fails, `retryWrites` tries again later. A full disk must not block assignments,
  /// because an assignment that removes a task may free space.
  func save(_ assignment: Assignment) async {
    if await !write(assignment) { failures.send() }
  }

  /// Retries failed writes until it is cancelled.
  func retryWrites() async {
    for await _ in failures.stream {
      var backoff = ExponentialBackoff(.milliseconds(100)...(.seconds(10)))
      while (try? await clock.sleep(for: backoff.next())) != nil, await !write(Assignment()) {}
    }
  }

  private func write(_ assignment: Assignment) async -> Bool {
    var storable = assignment.secrets
    storable.updated = storable.updated.map(\.forJournal)
    let hasSecrets = await secrets.save(storable, isComplete: assignment.isComplete)
    let hasNetwork = await network.save(assignment.network, isComplete: assignment.isComplete)
    let hasIngress = await ingress.save(assignment.ingress, isComplete: assignment.isComplete)
    let hasCatalog = await catalog.save(assignment.catalog, isComplete: assignment.isComplete)
    let hasBackups = await backups.save(assignment.backups, isComplete: assignment.isComplete)
    let hasStandbys = await standbys.save(assignment.standbys, isComplete: assignment.isComplete)
    return hasSecrets && hasNetwork && hasIngress && hasCatalog && hasBackups && hasStandbys
  }
}

extension NodeSecret {
  /// The secret as it is journaled. A memory-only secret is stored without its value, so that after a restart a task
  /// can still report which secret it is waiting for.
  fileprivate var forJournal: NodeSecret {
    var secret = self
    if isMemoryOnly { secret.data = nil }
    return secret
  }
}
