import ClusterModel

/// Computes a container's health from the results of its probes, and the delay before each next probe. It reads no
/// clock.
///
/// - A check passes on one success, and fails after `retries` consecutive failures.
/// - A probe that the node could not start, for example on a full disk, is not counted.
/// - Before a check's first success, failures during its start period are ignored. After the start period, at most one
///   failure is counted per interval.
/// - A failed readiness check takes the task out of service. A failed liveness check restarts the container.
/// - The image's `HEALTHCHECK`, and any check with `waitsForFirstSuccess`, can restart the container only after that
///   check has succeeded once.
package struct Checkup: Sendable {
  package enum Role: Sendable, Hashable {
    case readiness
    case liveness
    /// The image's `HEALTHCHECK`. The task is not ready until it first succeeds, and is restarted if it fails later.
    case image
  }

  private struct Findings: Sendable {
    let check: HealthCheck
    var hasSucceeded = false
    /// Whether the check passes. Nil until it first succeeds, or has failed `retries` times.
    var isWell: Bool?
    var failures = 0
    /// Before the first success, a failure counts only if it occurs at least one interval after this time.
    var countedUntil: Timestamp
    var takenAt: Timestamp?
    var output = ""
  }

  private var findings: [Role: Findings] = [:]

  /// Returns nil when the task has no checks.
  /// - Parameters:
  ///   - task: the task, whose status holds its image's check.
  ///   - startedAt: when its process started.
  ///   - health: the journaled health from which to continue after a restart of the worker.
  init?(of task: ClusterTask, startedAt: Timestamp, continuing health: TaskHealth? = nil) {
    let checks = [(Role.readiness, task.spec.readiness), (.liveness, task.spec.liveness), (.image, task.imageCheck)]
    for (role, check) in checks {
      guard let check else { continue }
      var finding = Findings(check: check, countedUntil: startedAt + check.startPeriod)
      if let health, role == .readiness ? health.isReady : health.state == .healthy {
        (finding.hasSucceeded, finding.isWell) = (true, true)
      }
      findings[role] = finding
    }
    if findings.isEmpty { return nil }
  }

  /// The roles that need a probe of their own.
  var roles: [Role] { sharesProbe ? [.readiness] : [.readiness, .liveness, .image].filter { findings[$0] != nil } }

  /// Whether readiness and liveness use the same check, as with a Compose `healthcheck`. They then share one probe,
  /// because separate probes would run the check twice per interval and could disagree.
  private var sharesProbe: Bool {
    guard let readiness = check(.readiness), var liveness = check(.liveness) else { return false }
    liveness.waitsForFirstSuccess = readiness.waitsForFirstSuccess
    return liveness == readiness
  }

  func check(_ role: Role) -> HealthCheck? { findings[role]?.check }

  mutating func take(_ outcome: ProbeOutcome, of role: Role, now: Timestamp) {
    if role == .readiness, sharesProbe { take(outcome, of: .liveness, now: now) }
    guard var finding = findings[role] else { return }
    let passed = finding.takenAt.map { now - $0 } ?? .zero
    // A negative or very long gap means that the wall clock jumped, as when a machine first gets the time from the
    // network. Shift `countedUntil` by the same amount.
    if passed < .zero || passed > (pause(role) + finding.check.timeout) * 3 + .seconds(60) {
      finding.countedUntil = finding.countedUntil + passed
    }
    finding.takenAt = now
    finding.output = outcome.isSuccess ? "" : outcome.output
    if outcome.isSuccess {
      (finding.hasSucceeded, finding.isWell, finding.failures) = (true, true, 0)
    } else if outcome.hasStarted, finding.hasSucceeded || now >= finding.countedUntil + finding.check.interval {
      finding.countedUntil = now
      finding.failures += 1
      if finding.failures >= finding.check.retries { finding.isWell = false }
    }
    findings[role] = finding
  }

  /// Returns the delay between two probes of this role.
  func pause(_ role: Role) -> Duration {
    guard let finding = findings[role] else { return .zero }
    return finding.hasSucceeded ? finding.check.interval : min(finding.check.startInterval, finding.check.interval)
  }

  var health: TaskHealth {
    let isReady = [findings[.readiness], findings[.image]].allSatisfy { $0.map { $0.isWell == true } ?? true }
    let verdicts = findings.values.map(\.isWell)
    let state: TaskHealth.State = verdicts.contains(false) ? .unhealthy : verdicts.contains(nil) ? .starting : .healthy
    return TaskHealth(
      state: state, isReady: isReady, output: roles.compactMap { findings[$0]?.output }.first { !$0.isEmpty } ?? "")
  }

  /// If a failed check requires restarting the container, returns that check's output. Otherwise nil.
  var isDead: String? {
    for role in [Role.liveness, .image] {
      guard let finding = findings[role], finding.isWell == false else { continue }
      // Some checks must not restart a container that has never been healthy. For example, a database that is killed
      // during its initial import skips the rest of the import at its next start.
      let isSpared = !finding.hasSucceeded && (role == .image || finding.check.waitsForFirstSuccess)
      if !isSpared { return finding.output }
    }
    return nil
  }
}
