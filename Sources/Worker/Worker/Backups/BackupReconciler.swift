package import ClusterModel
package import Logging
import Orchestration
import Restic

/// Makes the node's backups from the plans in its journal, one at a time for each destination. It needs no manager:
/// the results are journaled too, and reported when there is a session.
package actor BackupReconciler: NodeReconciler, BackupOperations {
  /// Sends backup results to the leader, and returns once the leader has stored them.
  package typealias Report = @Sendable ([BackupRecord]) async throws -> Void

  private struct Request {
    typealias Progress = AsyncThrowingStream<BackupProgress, any Error>.Continuation

    var plan: BackupPlan
    var progress: Progress
  }

  /// How often to check for due backups. Sleeping until the due time would miss jumps of the wall clock.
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
  /// The running jobs, by plan id.
  private var running: [String: Task<Void, Never>] = [:]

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
    for (id, task) in running where before[id] != nil && plans[id] == nil { task.cancel() }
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
    for task in running.values { task.cancel() }
    for task in running.values { await task.value }
    for request in requests { request.progress.finish() }
    await reporting
  }

  private func work() async {
    let records = await ledger.records
    for id in Set(plans.keys).union(requests.map(\.plan.id)) where running[id] == nil && !Task.isCancelled {
      if let index = requests.firstIndex(where: { $0.plan.id == id }) {
        let request = requests.remove(at: index)
        start(request.plan, reportingTo: request.progress)
      } else if let due = plans[id]?.due(records, now: now()) {
        start(due, reportingTo: nil)
      }
    }
  }

  /// - Parameter progress: nil for a scheduled backup.
  private func start(_ plan: BackupPlan, reportingTo progress: Request.Progress?) {
    var restic = Restic(plan.access, .volumes)
    restic.destination = plan.destination.name
    restic.destinationID = plan.destination.id
    restic.cacheDirectory = cacheDirectory
    restic.lockTimeout = .seconds(progress == nil ? 300 : 60)
    restic.bandwidth = plan.destination.bandwidth
    var job = BackupJob(plan: plan, restic: restic, copies: copies, ledger: ledger, now: now) { progress?.yield($0) }
    running[plan.id] = Task {
      await job.run()
      progress?.finish()
      running[plan.id] = nil
      wakeUps.send()
    }
  }

  package func probeRepository(_ access: BackupAccess) async throws {
    try await Restic.requireSupportedVersion()
    try await Restic(access, .volumes).probe()
  }

  package func runBackup(_ plan: BackupPlan) throws -> AsyncThrowingStream<BackupProgress, any Error> {
    guard requests.count < Self.mostRequests else {
      throw WarrenError(.resourceExhausted, "\(requests.count) backups are waiting on this node; try again later")
    }
    let (stream, progress) = AsyncThrowingStream<BackupProgress, any Error>.makeStream()
    for item in plan.items where running[plan.id] != nil {
      progress.yield(BackupProgress(item.volume.backupName, step: "waiting for another backup"))
    }
    requests.append(Request(plan: plan, progress: progress))
    wakeUps.send()
    return stream
  }
}
