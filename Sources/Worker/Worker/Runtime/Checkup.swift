import ClusterModel

/// What the checks of one attempt of a task have found, and when they are due. Told of outcomes; knows no clock.
package struct Checkup: Sendable {
  /// What a check decides.
  package enum Role: Sendable, Hashable {
    case readiness
    case liveness
    /// The image's check: until its first success the task is not ready, and a failure after that restarts it.
    case image
  }

  private struct Findings: Sendable {
    let check: HealthCheck
    var hasSucceeded = false
    /// Nil until that is decided.
    var isWell: Bool?
    var failures = 0
    /// Before the first success, failures count from an interval after this on.
    var countedUntil: Timestamp
    var takenAt: Timestamp?
    var output = ""
  }

  private var findings: [Role: Findings] = [:]

  /// Nil when nothing of the task is checked.
  /// - Parameters:
  ///   - task: with the check of its image in its status.
  ///   - startedAt: when its process began to run.
  ///   - health: what was known of it when the worker was started again.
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

  /// The roles that are probed.
  var roles: [Role] { sharesProbe ? [.readiness] : [.readiness, .liveness, .image].filter { findings[$0] != nil } }

  /// Whether one check decides both readiness and liveness, as a Compose `healthcheck` does. Two probes would run it
  /// twice in each interval, and could disagree.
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
    // So much does not pass between two probes: the clock was set, as on boards that know the time only once they have
    // a network.
    if passed < .zero || passed > (pause(role) + finding.check.timeout) * 3 + .seconds(60) {
      finding.countedUntil = finding.countedUntil + passed
    }
    finding.takenAt = now
    finding.output = outcome.isSuccess ? "" : outcome.output
    if outcome.isSuccess {
      (finding.hasSucceeded, finding.isWell, finding.failures) = (true, true, 0)
    } else if finding.hasSucceeded || now >= finding.countedUntil + finding.check.interval {
      finding.countedUntil = now
      finding.failures += 1
      if finding.failures >= finding.check.retries { finding.isWell = false }
    }
    findings[role] = finding
  }

  /// From one probe to the next.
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

  /// Why the container has to be restarted; nil while it has not.
  var isDead: String? {
    for role in [Role.liveness, .image] {
      guard let finding = findings[role], finding.isWell == false else { continue }
      // A database that is killed in its first import skips the rest of it at the next start.
      let isSpared = !finding.hasSucceeded && (role == .image || finding.check.waitsForFirstSuccess)
      if !isSpared { return finding.output }
    }
    return nil
  }
}
