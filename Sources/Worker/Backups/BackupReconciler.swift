package import ClusterModel
package import Logging
import Orchestration
import Restic

/// Makes the node's backups, one at a time, from the plans in its journal. It needs no manager: the results are
/// journaled too, and reported when there is a session.
package actor BackupReconciler: NodeReconciler, BackupOperations {
  /// Returns once the leader has stored the records.
  package typealias Report = @Sendable ([BackupRecord]) async throws -> Void

  private struct Request {
    var plan: BackupPlan
    var progress: AsyncThrowingStream<BackupProgress, any Error>.Continuation
  }

  /// The wall clock may jump, so it is read again and again.
  private static let interval = Duration.seconds(5)
  private static let mostRequests = 32

  private let copies: any DataCopying
  private let ledger: BackupLedger
  private let report: Report
  private let cacheDirectory: String
  private let now: @Sendable () -> Timestamp
  private let wakeUps = ChangeSignal()
  private var plans: [String: BackupPlan] = [:]
  private var requests: [Request] = []
  private var running: (plan: String, task: Task<Void, Never>)?

  package init(
    copies: any DataCopying, journal: Journal, cacheDirectory: String,
    now: @escaping @Sendable () -> Timestamp, report: @escaping Report, logger: Logger
  ) {
    self.copies = copies
    self.cacheDirectory = cacheDirectory
    self.now = now
    self.report = report
    ledger = BackupLedger(journal, logger: logger)
  }

  package func take(_ state: Assignment) async {
    await ledger.load()
    guard state.isComplete || !state.backups.isEmpty else { return }
    let before = plans
    state.apply(\.backups, to: &plans) { $0 }
    if let running, before[running.plan] != nil, plans[running.plan] == nil { running.task.cancel() }
    await ledger.keep(Set(plans.values.flatMap { $0.items.map($0.blankRecord).map(\.id) }))
    let copied = plans.values.flatMap(\.items).filter { $0.policy.method == .copy }
    await copies.keepCopies(of: Set(copied.map(\.volume.dataID)))
    wakeUps.send()
  }

  package func leave() async {
    await take(.complete([]))
  }

  package func run() async {
    async let reporting: Void = ledger.report(to: report, clock: .continuous)
    var timer: Task<Void, any Error>?
    for await _ in wakeUps.stream {
      timer?.cancel()
      await work()
      if plans.isEmpty { continue }
      timer = Task {
        try await Task.sleep(for: Self.interval)
        wakeUps.send()
      }
    }
    timer?.cancel()
    for request in requests { request.progress.finish() }
    await reporting
  }

  private func work() async {
    while !requests.isEmpty, !Task.isCancelled {
      let request = requests.removeFirst()
      await perform(request.plan, lockTimeout: .seconds(60)) { request.progress.yield($0) }
      request.progress.finish()
    }
    for id in plans.keys.sorted() where !Task.isCancelled {
      let records = await ledger.records
      if let due = plans[id]?.due(records, now: now()) { await perform(due, lockTimeout: .seconds(300)) { _ in } }
    }
  }

  private func perform(
    _ plan: BackupPlan, lockTimeout: Duration, progress: @escaping @Sendable (BackupProgress) -> Void
  ) async {
    var restic = Restic(plan.access, .volumes)
    restic.cacheDirectory = cacheDirectory
    restic.lockTimeout = lockTimeout
    let job = BackupJob(plan: plan, restic: restic, copies: copies, ledger: ledger, now: now, progress: progress)
    let task = Task { await job.run() }
    running = (plan.id, task)
    await task.waitForwardingCancellation()
    running = nil
  }

  package func probeRepository(_ access: BackupAccess) async throws { try await Restic(access, .volumes).probe() }

  package func runBackup(_ plan: BackupPlan) throws -> AsyncThrowingStream<BackupProgress, any Error> {
    guard requests.count < Self.mostRequests else {
      throw WarrenError(.resourceExhausted, "\(requests.count) backups are waiting on this node; try again later")
    }
    let (stream, progress) = AsyncThrowingStream<BackupProgress, any Error>.makeStream()
    for item in plan.items where running != nil {
      progress.yield(BackupProgress(item.volume.backupName, step: "waiting for another backup"))
    }
    requests.append(Request(plan: plan, progress: progress))
    wakeUps.send()
    return stream
  }

  package func backupRecords() async -> [BackupRecord] { Array(await ledger.records.values) }
}
