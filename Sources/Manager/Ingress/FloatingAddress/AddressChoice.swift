package import ClusterModel
package import ClusterStore
import ManagerCore

/// Validates a requested floating IP address against the results of probing each node's LAN.
package struct AddressChoice: Sendable {
  package let address: FloatingAddress
  package let warnings: [String]

  /// The nodes to probe: those that may run the proxy.
  package static func candidates(for settings: IngressSettings, in view: StoreView) -> [NodeID] {
    view.workers(matching: settings.constraints).map(\.id)
  }

  /// - Parameter probes: the results from the candidates that answered.
  package init(
    _ ip: IPv4Address, candidates: [NodeID], probes: [NodeID: AddressProbe], in view: StoreView
  ) throws(WarrenError) {
    func refusal(_ code: WarrenError.Code, _ reason: String, _ remedy: String) -> WarrenError {
      WarrenError(code, "floating address \(ip) \(reason); nothing was changed; \(remedy)")
    }
    let another = "choose a free address of the nodes' LAN, outside its DHCP range"
    let owner = view.nodes.first {
      probes[$0.id]?.isLocal == true || $0.description.underlay?.addresses.contains(ip.description) == true
    }
    if let owner { throw refusal(.alreadyExists, "is in use by node \(owner.id)", another) }

    let silent = candidates.filter { probes[$0] == nil }
    let onLAN = candidates.filter { probes[$0]?.subnet?.contains(ip) == true }
    let subnets = onLAN.compactMap { probes[$0]?.subnet }
    guard let subnet = subnets.max(by: { $0.count < $1.count }) else {
      let remedy = silent.isEmpty ? another : "start or upgrade \(silent.abridgedList), which did not answer"
      throw refusal(.failedPrecondition, "is on the network of no node that may run the proxy", remedy)
    }
    if let edge = subnets.first(where: { ip == $0.network || ip == $0[$0.count - 1] }) {
      let kind = ip == edge.network ? "network" : "broadcast"
      throw refusal(.invalidArgument, "is the \(kind) address of \(edge)", another)
    }
    let isOurs = view.cluster?.ingress?.address?.ip == ip || probes.values.contains(where: \.isHeld)
    if !isOurs, let device = probes.values.map(\.answeredBy).first(where: { !$0.isEmpty }) {
      throw refusal(.alreadyExists, "is in use by the device \(device)", another)
    }
    let lacking = onLAN.filter { probes[$0]?.hasKeepalived == false }
    let install = "run 'apt-get install keepalived' on \(lacking.abridgedList)"
    if lacking == onLAN { throw refusal(.failedPrecondition, "needs keepalived, which is not installed", install) }

    let elsewhere = Set(candidates).subtracting(onLAN + silent)
    let able = Set(onLAN).subtracting(lacking)
    var warnings: [String] = []
    if !lacking.isEmpty { warnings.append("a node without keepalived cannot hold \(ip); \(install)") }
    if !elsewhere.isEmpty { warnings.append("nodes outside \(subnet) cannot hold \(ip): \(elsewhere.abridgedList)") }
    if !silent.isEmpty { warnings.append("\(ip) could not be checked on \(silent.abridgedList)") }
    if able.count == 1, silent.isEmpty {
      warnings.append("only \(able.abridgedList) can hold \(ip), so it cannot move")
    }
    self.warnings = warnings
    address = FloatingAddress(ip: ip, subnet: subnet)
  }
}
