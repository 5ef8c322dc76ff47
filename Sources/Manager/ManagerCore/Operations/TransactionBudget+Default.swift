import Consensus
import Orchestration

extension TransactionBudget {
  /// Allows two thirds of the maximum size of a Raft command. The rest is a margin, because task sizes are estimates.
  package init() { self.init(bytes: maximumCommandSize * 2 / 3) }
}
