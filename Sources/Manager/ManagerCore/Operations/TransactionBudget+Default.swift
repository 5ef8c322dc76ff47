import Consensus
import Orchestration

extension TransactionBudget {
  /// Two thirds of the largest command: the estimate of a task's size is a little rough.
  package init() { self.init(bytes: maximumCommandSize * 2 / 3) }
}
