import Foundation
import Testing

@testable import ManagerTestKit

/// Runs a random operator against the managers' real decisions; see docs/design/data.md.
///
/// `WARREN_DATA_SEEDS=7` replays one seed, `WARREN_DATA_SEEDS=1-2000` runs many, and `WARREN_DATA_PROFILE=everyday`
/// runs only that profile. `WARREN_DATA_TRACE=FILE` prints what happens in the traces of a file. The tests run one at a
/// time, because two would take both threads of a small machine from the tests that have deadlines.
@Suite(.serialized) struct DataModelTests {
  private static let environment = ProcessInfo.processInfo.environment
  private static let profiles = DataOperator.Profile.allCases.filter {
    $0.rawValue == environment["WARREN_DATA_PROFILE", default: $0.rawValue]
  }

  /// Limits how many traces are shrunk, since each takes many runs.
  private static let mostTraces = 12
  /// The profile `everything` may break a rule that destroys no data once per this many seeds. Never lower this.
  private static let seedsPerToleratedFault = 200

  private static func seeds(of profile: DataOperator.Profile) -> ClosedRange<UInt64> {
    let text = environment["WARREN_DATA_SEEDS"] ?? (profile == .everything ? "1-100" : "1-20")
    let bounds = text.split(separator: "-").compactMap { UInt64($0) }
    return (bounds.min() ?? 1)...(bounds.max() ?? 1)
  }

  @Test(arguments: profiles) func randomCommandsBreakNoDataRule(_ profile: DataOperator.Profile) throws {
    let seeds = Self.seeds(of: profile)
    var faults = 0
    var tolerated = profile == .everything ? seeds.count / Self.seedsPerToleratedFault : 0
    var comparisons = 0
    var kinds: Set<String> = []
    // The other profiles have no rejoin, backUp, restore or upgrade.
    let allKinds = profile == .everything ? DataStep.kinds : DataStep.kinds - 4
    for seed in seeds {
      let run = try DataRun(seed: seed, profile: profile)
      comparisons += run.cluster.judge.comparisons + run.cluster.judge.shared.comparisons
      if kinds.count < allKinds { kinds.formUnion(run.performed.map(\.kind)) }
      guard let violation = run.violation else { continue }
      faults += 1
      let trace = faults <= Self.mostTraces ? try run.shortestTrace() : "# \(violation)"
      let report = "# WARREN_DATA_PROFILE=\(profile) WARREN_DATA_SEEDS=\(seed)\n\(trace)\n"
      guard tolerated > 0, ![.nothingGone, .oneWriter].contains(violation.rule) else {
        Issue.record("\(report)")
        continue
      }
      tolerated -= 1
      print(report)
    }
    print("\(profile): \(faults) of \(seeds.count) seeds have found a fault")
    // Require that commands succeed, since a planner that refused them all would break no rule.
    guard seeds.count >= 100 else { return }
    #expect(kinds.count == allKinds, "only \(kinds.sorted()) have succeeded")
    #expect(comparisons >= 10 * seeds.count)
  }

  private static let traceDirectory = URL(filePath: #filePath).appending(path: "../../Traces").standardized.path
  private static let openFaults = "open.txt"

  /// Blank lines separate the traces of a file, and the first line of each names it.
  private static func traces(in path: String) throws -> [Substring] {
    try String(contentsOfFile: path, encoding: .utf8).split(separator: "\n\n")
  }

  @Test(arguments: try FileManager.default.contentsOfDirectory(atPath: traceDirectory).filter { $0 != openFaults })
  func replayingTheTracesOfFixedBugsBreaksNoDataRule(file: String) throws {
    for trace in try Self.traces(in: "\(Self.traceDirectory)/\(file)") {
      let run = try DataRun(DataStep.parse(trace: trace))
      #expect(run.violation?.description == nil, "\(trace.prefix { $0 != "\n" })")
      #expect(run.performed.contains { $0.kind == "deploy" }, "\(trace.prefix { $0 != "\n" })")
    }
  }

  /// This test fails once an open fault is fixed. Move its trace to the fixed ones then.
  @Test func replayingTheTracesOfOpenBugsStillBreaksTheExpectedRules() throws {
    for trace in try Self.traces(in: "\(Self.traceDirectory)/\(Self.openFaults)") {
      let name = trace.prefix { $0 != "\n" }
      let violation = try DataRun(DataStep.parse(trace: trace)).violation
      #expect(violation.map { trace.contains(DataRun.rulePrefix + $0.rule.rawValue) } == true, "\(name)")
      withKnownIssue("\(name)") { #expect(violation?.description == nil) }
    }
  }

  @Test(.enabled(if: environment["WARREN_DATA_TRACE"] != nil))
  func replayingTracesFromAnEnvironmentVariableBreaksNoDataRule() throws {
    for trace in try Self.traces(in: Self.environment["WARREN_DATA_TRACE", default: ""]) {
      let run = try DataRun(DataStep.parse(trace: trace), traces: true)
      print(run.cluster.trace.joined(separator: "\n"), terminator: "\n\n")
      #expect(run.violation?.description == nil, "\(trace.prefix { $0 != "\n" })")
    }
  }

  @Test func replayingASimulationTraceStartsTheSameContainersAsTheOriginalRun() throws {
    for seed in 1...3 as ClosedRange<UInt64> {
      let steps = DataOperator.steps(seed: seed, count: DataRun.actionsPerSeed, profile: .everything)
      let run = try DataRun(steps, traces: true)
      let replay = try DataRun(DataStep.parse(trace: run.cluster.trace.joined(separator: "\n")))
      #expect(replay.cluster.starts == run.cluster.starts, "seed \(seed)")
    }
  }

  /// The search begins at a seed that is known to show the bug, and goes on in case the planner has changed since.
  @Test(arguments: SeededDataBug.allCases) func theDataCheckerCatchesEachSeededBug(_ bug: SeededDataBug) throws {
    let known: [SeededDataBug: UInt64] = [
      .emptySurvey: 8, .dropsPaths: 7, .skipsVerification: 5, .prunesByUsers: 37, .deletesCopies: 11,
      .keepsOldRecord: 6, .hidesLeftBehind: 3, .hidesVolumeNote: 29, .makesMissingPaths: 100, .makesMissingVolumes: 8,
      .doesNotWaitForWriters: 7, .doesNotWaitForMounts: 52, .movesWritersEarly: 3,
    ]
    let seed = try (known[bug, default: 1]...200).first { seed in
      try DataRun(seed: seed, profile: bug.profile, bug: bug).violation != nil
        && DataRun(seed: seed, profile: bug.profile).violation == nil
    }
    #expect(seed != nil)
  }
}
