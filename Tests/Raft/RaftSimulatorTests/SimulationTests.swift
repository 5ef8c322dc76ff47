import RaftSimulator
import Testing

/// A few whole runs. `scripts/sim.sh` runs thousands in an optimised build, and checks that seeded bugs are found.
@Suite struct SimulationTests {
  @Test(arguments: 1...20) func aRaftSimulationViolatesNoProperty(seed: UInt64) throws {
    let simulation = Simulation(seed: seed)
    try simulation.run()
    #expect(simulation.operations > 0)
  }

  @Test func theSameSeedGivesTheSameRun() throws {
    let one = Simulation(seed: 42)
    let again = Simulation(seed: 42)
    let other = Simulation(seed: 43)
    for simulation in [one, again, other] { try simulation.run() }
    #expect(one.digest == again.digest)
    #expect(one.events == again.events)
    #expect(one.digest != other.digest)
  }

  @Test func tracingDoesNotChangeTheSimulation() throws {
    let silent = Simulation(seed: 5)
    let traced = Simulation(seed: 5, traceLines: 10)
    try silent.run()
    try traced.run()
    #expect(silent.digest == traced.digest)
    #expect(silent.trace.text.isEmpty)
    #expect(traced.trace.text.split(separator: "\n").count == 10)
  }
}
