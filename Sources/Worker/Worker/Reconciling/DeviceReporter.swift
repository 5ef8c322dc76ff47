import ClusterModel
import Containerd

/// Adds the node's devices to its description, so that a task goes only to a node that has them.
struct DeviceReporter: NodeReconciler {
  private let inventory = DeviceInventory()

  func describe(_ node: NodeDescription) async -> NodeDescription {
    var node = node
    node.devices = await inventory.current()
    return node
  }
}
