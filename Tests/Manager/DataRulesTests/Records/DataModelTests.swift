import Foundation
import Testing

@testable import ManagerTestKit

/// A random operator against the managers' real decisions: docs/design/data.md.
///
/// `WARREN_DATA_SEEDS=7` replays one seed, and `WARREN_DATA_SEEDS=1-2000` runs many.
/// One test at a time, because two would take both threads of a small machine from the tests that have deadlines.
@Suite(.serialized) struct DataModelTests {
  private static let seeds: ClosedRange<UInt64> = {
    let text = ProcessInfo.processInfo.environment["WARREN_DATA_SEEDS"] ?? "1-100"
    let bounds = text.split(separator: "-").compactMap { UInt64($0) }
    return (bounds.min() ?? 1)...(bounds.max() ?? 1)
  }()

  /// Making a trace short takes many runs.
  private static let mostTraces = 12

  @Test func theRulesHoldForEverySeed() throws {
    var traces = 0
    var comparisons = 0
    var kinds: Set<String> = []
    for seed in Self.seeds {
      let run = try DataRun(seed: seed)
      comparisons += run.cluster.judge.comparisons
      if kinds.count < DataStep.kinds { kinds.formUnion(run.performed.map(\.kind)) }
      guard let violation = run.violation else { continue }
      traces += 1
      let trace = traces <= Self.mostTraces ? try run.shortestTrace() : ""
      Issue.record("WARREN_DATA_SEEDS=\(seed) breaks \"\(violation)\"\n\(trace)")
    }
    // A planner that refused every command would break no rule.
    guard Self.seeds.count >= 100 else { return }
    #expect(kinds.count == DataStep.kinds, "only \(kinds.sorted()) have succeeded")
    #expect(comparisons >= 10 * Self.seeds.count)
  }

  private static let traceDirectory = URL(filePath: #filePath).appending(path: "../../Traces").standardized.path

  /// Each trace has found a fault. Blank lines separate them, and the first line of each names it.
  @Test(arguments: try FileManager.default.contentsOfDirectory(atPath: traceDirectory).sorted())
  func aFixedFaultStaysFixed(file: String) throws {
    let text = try String(contentsOfFile: "\(Self.traceDirectory)/\(file)", encoding: .utf8)
    for trace in text.split(separator: "\n\n") {
      let run = try DataRun(DataStep.parse(trace: trace))
      #expect(run.violation?.description == nil, "\(trace.prefix { $0 != "\n" })")
      #expect(run.performed.contains { $0.kind == "deploy" }, "\(trace.prefix { $0 != "\n" })")
    }
  }

  @Test func theTraceOfASeedReplays() throws {
    for seed in 1...3 as ClosedRange<UInt64> {
      let run = try DataRun(DataOperator.steps(seed: seed, count: DataRun.actionsPerSeed), traces: true)
      let replay = try DataRun(DataStep.parse(trace: run.cluster.trace.joined(separator: "\n")))
      #expect(replay.cluster.starts == run.cluster.starts, "seed \(seed)")
    }
  }

  /// The search begins at a seed that is known to show the bug, and goes on in case the planner has changed since.
  @Test(arguments: SeededDataBug.allCases) func theJudgeCatches(_ bug: SeededDataBug) throws {
    let known: [SeededDataBug: UInt64] = [
      .emptySurvey: 8, .dropsPaths: 7, .skipsVerification: 5, .prunesByUsers: 36, .deletesCopies: 11,
      .keepsOldRecord: 6, .hidesLeftBehind: 3, .hidesVolumeNote: 3, .makesMissingPaths: 74, .makesMissingVolumes: 8,
      .doesNotWaitForWriters: 7,
    ]
    let seed = try (known[bug, default: 1]...200).first { seed in
      try DataRun(seed: seed, bug: bug).violation != nil && DataRun(seed: seed).violation == nil
    }
    #expect(seed != nil)
  }
}
