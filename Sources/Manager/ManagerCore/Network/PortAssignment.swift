package import ClusterModel
package import ClusterStore

package enum PortAssignment {
  /// The range that Swarm uses, which lies below the kernel's ephemeral ports.
  private static let assignedPorts: ClosedRange<UInt16> = 30000...32767

  /// Returns the template with its host ports assigned. A new port also serves IPv6 unless it names an IPv4 address.
  package static func assigningPorts(
    of template: TaskSpec, previous: TaskSpec? = nil, in view: StoreView
  ) throws(WarrenError) -> TaskSpec {
    var result = try numberingPorts(of: template, previous: previous, in: view)
    guard !result.ports.isEmpty, result.network == .bridge else { return result }
    let earlier = Dictionary(grouping: previous?.ports ?? [], by: \.hostPort)
    let limited = template.ports.first { $0.publicNodes != nil || $0.isPublic != nil }
    for (index, port) in result.ports.enumerated() {
      let old = earlier[port.hostPort]?.first { ($0.hostIP, $0.transport) == (port.hostIP, port.transport) }
      let allowsIPv6 = port.hostIP.isEmpty || port.hostIP.contains(":")
      // A port that a flag adds or replaces must not undo the service's choice.
      if port.isOnEveryAddress, port.publicNodes == nil, port.isPublic == nil {
        result.ports[index].publicNodes = (old ?? limited)?.publicNodes
        if old == nil { result.ports[index].isPublic = limited?.isPublic }
      }
      result.ports[index].servesIPv6 = allowsIPv6 && (port.servesIPv6 || old?.servesIPv6 ?? true)
    }
    return result
  }

  /// Fills in each missing host port: with its number in `previous`, or else with a number that no service uses.
  private static func numberingPorts(
    of template: TaskSpec, previous: TaskSpec?, in view: StoreView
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
        other.isAssigned
          && (other.containerPort, other.transport, other.hostIP) == (port.containerPort, port.transport, port.hostIP)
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
