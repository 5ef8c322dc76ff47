/// A deliberate bug in the code that drives the state machines, which the simulation must catch. Bugs in the state
/// machines themselves are seeded by mutation files.
package enum SeededBug: CaseIterable, Sendable {
  case noReadBarrier
  case noKernelFence
  case leaseCountedFromAnswer
  case restartRenewsFence
  case planTakenForDurable
  case startsWithoutGrant
  case standbyNotAsked
  case givesBackWithoutCopy
  case grantNotStored
  case startNotStored
  case liftsFenceUnanswered
}
