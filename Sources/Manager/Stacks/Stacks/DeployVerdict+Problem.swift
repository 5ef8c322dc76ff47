import ClusterModel

extension DeployVerdict {
  package struct Problem: Equatable {
    /// The name of the task, or of a service that has no task.
    package var name: String
    package var message: String
    package var lastLines: [String] = []
    /// Whether the message already names its subject and says how to roll back.
    package var isComplete = false
    /// Whether the message is free of container output, and so is safe to send in an alert.
    package var isOwnWords = false
  }

  static func getsItLater(_ nodes: some Collection<NodeID>) -> String {
    "\(areDown(nodes)), and \(nodes.count == 1 ? "" : "each ")gets the change when it returns"
  }

  static func areDown(_ nodes: some Collection<NodeID>) -> String {
    nodes.count == 1 ? "node \(nodes.sorted().abridgedList) is down" : "nodes \(nodes.sorted().abridgedList) are down"
  }
}
