import RolloutSimulator
import Testing

/// A few complete simulation runs. `scripts/sim.sh` runs ten thousand seeds in an optimised build, and shows that
/// seeded bugs are caught.
@Suite struct RolloutSimulationTests {
  /// The last three seeds cover a task on a draining node, a slot that loses its turn with its node, and a new pinned
  /// slot in a blue-green rollout.
  @Test(arguments: Array(1...20) + [3256, 4020, 4111]) func aRolloutSimulationViolatesNoProperty(seed: UInt64) throws {
    let simulation = RolloutSimulation(seed: seed)
    try simulation.run()
    #expect(simulation.transactions > 0)
  }

  @Test func theSameSeedGivesTheSameRun() throws {
    let one = RolloutSimulation(seed: 42)
    let again = RolloutSimulation(seed: 42)
    let other = RolloutSimulation(seed: 43)
    for simulation in [one, again, other] { try simulation.run() }
    #expect(one.digest == again.digest)
    #expect(one.events == again.events)
    #expect(one.digest != other.digest)
  }

  @Test func tracingDoesNotChangeTheSimulation() throws {
    let silent = RolloutSimulation(seed: 7)
    let traced = RolloutSimulation(seed: 7, traceLines: 10)
    try silent.run()
    try traced.run()
    #expect(silent.digest == traced.digest)
    #expect(silent.trace.text.isEmpty)
    #expect(traced.trace.text.split(separator: "\n").count == 10)
  }
}
