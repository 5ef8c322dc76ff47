import Consensus
import Orchestration

extension TransactionBudget {
  /// Two thirds of the largest command, which leaves a margin because a task's size is only estimated.
  package init() { self.init(bytes: maximumCommandSize * 2 / 3) }
}
