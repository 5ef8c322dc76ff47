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

  /// Each of these has found a fault.
  @Test(
    arguments: [
      785, 2430, 10187, 10325, 10549, 10561, 10728, 10968, 10976, 10991, 11175,
      20227, 20239, 20253, 20261, 20369, 20553, 21643, 30060, 30288, 31160, 31702, 32361,
      20741, 21192, 21557, 32172, 32426, 32765, 32945, 40027, 50198, 50268, 50418, 50451, 50630, 50812, 51186, 51201,
      51576,
      51872, 60291, 60300, 70606, 71206, 71961,
      80022, 80112, 80151, 80439, 80616, 81017, 81124, 81505, 81514, 81731, 90172, 90384, 90576, 90680, 91591, 92441,
      92826, 92878, 93010, 93050, 93188, 93227, 93232, 93637, 93648, 93817, 95109, 95244, 95256, 95657, 97072, 97168,
      94759, 94840, 94979, 95092, 95510, 95777, 96098, 96337, 96461, 96489, 96508, 96585, 96636, 96867, 96937, 97321,
      97621, 100176, 101098, 101194, 101489, 102512, 102537, 102794, 102942, 111518, 112215, 112677, 112751, 120146,
      120635, 120803, 121180, 122237, 123188, 123728, 131002, 132016, 132170, 132898, 140023, 140393,
      122034, 141280, 141386, 141662, 150124, 150275, 150381, 151319, 151445, 151888, 160318, 160508, 160561, 171995,
      181395, 181568, 181901, 65_585_652, 65_586_208, 65_586_511, 65_586_898,
    ] as [UInt64])
  func aFixedFaultStaysFixed(seed: UInt64) throws {
    #expect(try DataRun(seed: seed).violation?.description == nil)
  }

  @Test func aSeedReplays() throws {
    for seed in Self.seeds.prefix(3) {
      #expect(try DataRun(seed: seed).cluster.starts == DataRun(seed: seed).cluster.starts, "seed \(seed)")
    }
  }

  /// The search begins at a seed that is known to show the bug, and goes on in case the planner has changed since.
  @Test(arguments: SeededDataBug.allCases) func theJudgeCatches(_ bug: SeededDataBug) throws {
    let known: [SeededDataBug: UInt64] = [
      .emptySurvey: 7, .dropsClaims: 11, .skipsVerification: 16, .prunesByUsers: 3, .deletesCopies: 28,
      .keepsOldRecord: 6, .hidesSharing: 2, .hidesVolumeNote: 3, .makesMissingPaths: 7, .makesMissingVolumes: 5,
      .doesNotWaitForWriters: 4,
    ]
    let seed = try (known[bug, default: 1]...200).first { seed in
      try DataRun(seed: seed, bug: bug).violation != nil && DataRun(seed: seed).violation == nil
    }
    #expect(seed != nil)
  }
}
