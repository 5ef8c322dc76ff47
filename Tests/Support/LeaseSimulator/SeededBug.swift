/// A mistake of the code that performs the state machines. Those of the machines themselves are mutation files.
package enum SeededBug: CaseIterable, Sendable {
  case noReadBarrier
  case noKernelFence
  case leaseCountedFromAnswer
  case restartRenewsFence
  case planTakenForDurable
  case startsWithoutGrant
  case standbyNotAsked
}
