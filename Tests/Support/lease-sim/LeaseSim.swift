import Glibc
import LeaseSimulator
import SimulationEngine

@main struct LeaseSim {
  static func main() async {
    let program = SimulationProgram<LeaseSimulation>("lease-sim", replay: "make leases")
    exit(await program.run(CommandLine.arguments.dropFirst()))
  }
}
