import ClusterModel

@testable import ManagerTestKit

/// The steps of an operator, carried out on a new cluster until the judge objects.
struct DataRun {
  static let actionsPerSeed = 40
  /// The prefix of the line in a trace that names the broken rule.
  static let rulePrefix = "# breaks: "

  let steps: [DataStep]
  let cluster: DataCluster
  private(set) var violation: DataViolation?
  /// The steps that were not refused.
  private(set) var performed: [DataStep] = []

  init(seed: UInt64, profile: DataOperator.Profile = .everything, bug: SeededDataBug? = nil) throws {
    try self.init(DataOperator.steps(seed: seed, count: Self.actionsPerSeed, profile: profile), bug: bug)
  }

  init(_ steps: [DataStep], bug: SeededDataBug? = nil, traces: Bool = false) throws {
    let cluster = try DataCluster(machines: DataOperator.machines, isOld: steps.contains(.upgrade), bug: bug)
    self.cluster = cluster
    var grouped = cluster.view.index
    var done: [DataStep] = []
    for step in steps where violation == nil {
      done.append(step)
      let line = cluster.trace.count
      defer { if traces { cluster.trace.insert("\(step)".replacing(/\?\d+/, with: cluster.picked), at: line) } }
      cluster.picked = "nothing"
      do {
        try step.perform(on: cluster)
        try cluster.judge.checkDisks()
        if case .wait = step, grouped != cluster.view.index {
          try cluster.checkGroups()
          grouped = cluster.view.index
        }
        performed.append(step)
      } catch let error as WarrenError {
        cluster.trace.append("#   refused: \(error)")
        // The store's own refusals mean that a plan has contradicted itself.
        let isRefusal = [.failedPrecondition, .notFound, .alreadyExists].contains(error.code)
        if !isRefusal || error.message.contains("(id ") {
          violation = DataViolation(.progress, "\(step.kind): \(error)")
        }
      } catch let error as DataViolation {
        violation = error
      }
    }
    self.steps = done
  }

  /// Shrinks the run to the fewest steps that still break the same rule, and returns a trace in the form of `Traces/`.
  func shortestTrace() throws -> String {
    // With labels, a step picks the same thing when earlier steps are left out.
    var steps = try DataStep.parse(trace: DataRun(steps, traces: true).cluster.trace.joined(separator: "\n"))
    var length = max(1, steps.count / 4)
    while length > 0 {
      var start = steps.count - length
      while start >= 0 {
        let rest = Array(steps[..<start] + steps[(start + length)...])
        // Keep the upgrade unless it is the first step, since without it the earlier steps would run on this release.
        let keepsUpgrade = rest.contains(.upgrade) == steps.contains(.upgrade) || steps.first == .upgrade
        if keepsUpgrade, case let run = try DataRun(rest), run.violation?.rule == violation?.rule { steps = run.steps }
        start = min(start, steps.count) - length
      }
      length /= 2
    }
    let run = try DataRun(steps, traces: true)
    guard let violation = run.violation else { return "# the violation does not repeat" }
    return ([Self.rulePrefix + violation.rule.rawValue] + run.cluster.trace + ["# \(violation.text)"])
      .joined(separator: "\n")
  }
}
