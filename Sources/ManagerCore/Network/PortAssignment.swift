package import ClusterModel
package import ClusterStore

package enum PortAssignment {
  /// Swarm's range, below the kernel's for outgoing connections.
  private static let assignedPorts: ClosedRange<UInt16> = 30000...32767

  /// The template with a host port for each port that asks for one: the one that it had, else one that no service has.
  package static func assigningPorts(
    of template: TaskSpec, previous: TaskSpec? = nil, in view: StoreView
  ) throws(WarrenError) -> TaskSpec {
    guard template.ports.contains(where: { $0.hostPort == 0 }) else { return template }
    let stored = view.services.flatMap { [$0.spec.task] + $0.revisions.map(\.task) }
    let taken = Set((stored + [template]).flatMap(\.ports).map(\.hostPort))
    var free = assignedPorts.filter { !taken.contains($0) }[...]
    let earlier = Dictionary(grouping: previous?.ports ?? [], by: \.containerPort)
    var done: [UInt16: [PublishedPort]] = [:]
    var result = template
    result.ports = []
    for var port in template.ports {
      let isSame = { [port] (other: PublishedPort) in
        other.isAssigned && (other.containerPort, other.transport, other.hostIP) == (port.containerPort, port.transport, port.hostIP)
      }
      if done[port.containerPort]?.contains(where: isSame) == true, port.isAssigned { continue }
      if port.hostPort == 0 {
        guard let number = earlier[port.containerPort]?.first(where: isSame)?.hostPort ?? free.popFirst() else {
          throw WarrenError(.resourceExhausted, "all ports from 30000 to 32767 are assigned; name a host port")
        }
        port.hostPort = number
      }
      done[port.containerPort, default: []].append(port)
      result.ports.append(port)
    }
    return result
  }
}
