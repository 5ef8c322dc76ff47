import ClusterModel
import Containerd

/// Reports the node's devices, so that tasks are scheduled only on nodes that have the devices they need.
struct DeviceReporter: NodeReconciler {
  private let inventory = DeviceInventory()

  func describe(_ node: NodeDescription) async -> NodeDescription {
    var node = node
    node.devices = await inventory.current()
    return node
  }
}
