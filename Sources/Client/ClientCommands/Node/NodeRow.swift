import ClientKit
import ClusterModel
import CommandKit
import ProgramSupport
import WarrenAPI
import WarrenProto

struct NodeRow: ListDisplayable {
  static let header = [
    "ID", "ROLE", "STATUS", "CPU", "MEMORY", "AVAILABILITY", "VERSION", "RUNTIME", "RESERVED", "MESSAGE",
  ]
  static let narrowing = TextTable.Narrowing(
    note: "MESSAGE", drops: ["RUNTIME", "RESERVED", "VERSION", "MEMORY", "AVAILABILITY"])
  static let emptyText = "No nodes found"

  let node: Warren_V1_Node

  var identifier: String { node.id }
  var cells: [String] {
    let resources = node.description_p.resources
    let runtime = node.description_p.runtimeVersion
    return [
      node.id, node.roleWords, node.statusWord, CPUCount.text(resources.nanoCpus),
      ByteCount.text(resources.memoryBytes),
      node.availability == .drain ? "drain" : "active", node.description_p.warrenVersion.orDash, runtime.orDash,
      node.hasReserved ? "\(ByteCount.text(node.reserved.memoryBytes))/\(ByteCount.text(resources.memoryBytes))" : "-",
      node.explanation,
    ]
  }
}

extension Warren_V1_Node {
  /// The text of the MESSAGE column, which explains the node's status.
  var explanation: String {
    if leaving { return "is being removed" }
    if state == .ready, hasRestartDeadline, Timestamp(wire: restartDeadline) > .now {
      return restartsForRole ? "is changing its role" : "is being upgraded"
    }
    let network = networkProblem.isEmpty ? "" : "outside the cluster network: \(networkProblem)"
    let stall = faults.disks.first { $0.state == .stalled }.map { "its disk at \($0.directory) has stalled" } ?? ""
    return ([clockProblem] + (message.isEmpty ? [stall, runtimeProblem, diskPressure, network] : [message])).filter {
      !$0.isEmpty
    }.joined(separator: "; ")
  }

  /// The node's roles, such as `manager,worker`.
  var roleWords: String {
    roles.sorted(on: \.rawValue).map { $0 == .manager ? "manager" : "worker" }.joined(separator: ",")
  }
}
