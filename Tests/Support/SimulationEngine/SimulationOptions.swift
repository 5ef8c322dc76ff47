/// The command-line options of a simulator.
struct SimulationOptions: Sendable {
  static func usage(of program: String) -> String {
    "usage: \(program) [--seed N] [--runs N] [--jobs N] [--trace] [--lines N] [--until-violation]"
  }

  private(set) var seed: UInt64 = 1
  private(set) var runs: UInt64 = 1
  private(set) var jobs = 2
  /// Whether to print the end of the first run's trace even if no run failed.
  private(set) var trace = false
  /// Whether to report only the seed and the violated property, without a trace.
  private(set) var untilViolation = false
  /// The number of trace lines to print.
  private(set) var lines = 400

  /// Parses the arguments; nil if they are invalid.
  init?(_ arguments: some Sequence<String>) {
    var rest = Array(arguments)[...]
    while let option = rest.popFirst() {
      if option == "--trace" {
        trace = true
        continue
      }
      if option == "--until-violation" {
        untilViolation = true
        continue
      }
      guard let value = rest.popFirst().flatMap({ UInt64($0) }) else { return nil }
      switch option {
      case "--seed": seed = value
      case "--lines": lines = Int(min(max(value, 1), 1_000_000))
      case "--runs": runs = value
      case "--jobs": jobs = Int(min(max(value, 1), 64))
      default: return nil
      }
    }
  }
}
