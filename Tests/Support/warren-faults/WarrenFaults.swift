import ArgumentParser

/// The parts of the fault suite that `run.sh` combines: the plan of faults, the load during them, and the judge of
/// whether all promises were kept.
@main
struct WarrenFaults: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "warren-faults", abstract: "Plan faults, call managers meanwhile, and judge what was seen.",
    subcommands: [Plan.self, Load.self, Judge.self])
}

/// Prints the name of the worker that is left alone, and then a line for each step.
struct Plan: AsyncParsableCommand {
  static let configuration = CommandConfiguration(abstract: "Print which faults happen when.")

  @Option(help: "Decides everything.") var seed: UInt64
  @Option var seconds: Int

  func run() async throws {
    let plan = FaultPlan(seed: seed, milliseconds: seconds * 1000)
    print(plan.sheltered)
    for step in plan.steps { print(step) }
  }
}
