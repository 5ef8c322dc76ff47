import SimulationEngine

package struct LeaseViolation: SimulatedViolation {
  package enum Property: String, Sendable {
    case oneWriter = "no two writers are reachable"
    case availability = "a writer is reachable when one can be"
    case returningNode = "a node that returns does not start its old task"
    case noNeedlessFailover = "a short or site-wide outage causes no failover"
    case finalCopy = "a failover that claims to lose nothing has every write"
    case maxLoss = "an automatic failover puts no more writes at stake than --max-loss"
    case recovery = "a stalled disk fails over, as does a site that was off for longer than --max-loss"
    case addressMoves = "a machine that is cut off, or whose daemon is dead or hung, gives way at the address"
  }

  package let property: Property
  package var description: String { property.rawValue }
}
