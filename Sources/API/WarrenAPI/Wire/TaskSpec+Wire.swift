package import ClusterModel
package import WarrenProto

extension TaskSpec {
  package init(wire: Warren_V1_TaskSpec) throws(WarrenError) {
    self.init(container: try ContainerSpec(wire: wire.container))
    limits = Resources(wire: wire.limits)
    reservations = Resources(wire: wire.reservations)
    restart = try RestartPolicy(wire: wire.restart)
    placement = Placement(wire: wire.placement)
    network = try NetworkMode(wire: wire.network, default: .bridge, field: "TaskSpec.network")
    ports = try wire.ports.map(PublishedPort.init(wire:))
    pidsLimit = Int(wire.pidsLimit)
    if wire.hasReadiness { readiness = try HealthCheck(wire: wire.readiness) }
    if wire.hasLiveness { liveness = try HealthCheck(wire: wire.liveness) }
    ignoresImageHealth = wire.ignoreImageHealth
    networks = wire.networks.map(NetworkAttachment.init(wire:))
    networkAliases = wire.networkAliases
    pin = wire.pin
    (isRoundRobin, networkOf) = (wire.dnsRoundRobin, wire.networkOf)
    if wire.hasImageCheckTimings { imageCheckTimings = HealthTimings(wire: wire.imageCheckTimings) }
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_TaskSpec {
    .with {
      $0.container = container.wire
      if limits != Resources() { $0.limits = limits.wire }
      if reservations != Resources() { $0.reservations = reservations.wire }
      $0.restart = restart.wire
      $0.placement = placement.wire
      $0.network = Warren_V1_NetworkMode(network)
      $0.ports = ports.map(\.wire)
      $0.pidsLimit = UInt32(clamping: pidsLimit)
      if let readiness { $0.readiness = readiness.wire }
      if let liveness { $0.liveness = liveness.wire }
      $0.ignoreImageHealth = ignoresImageHealth
      $0.networks = networks.map(\.wire)
      $0.networkAliases = networkAliases
      $0.pin = pin
      $0.dnsRoundRobin = isRoundRobin
      $0.networkOf = networkOf
      if let imageCheckTimings { $0.imageCheckTimings = imageCheckTimings.wire }
      $0.restore(unknown)
    }
  }
}
