package import ClusterModel
package import WarrenProto

extension NodeDescription {
  package init(wire: Warren_V1_NodeDescription) {
    self.init(
      hostname: wire.hostname, os: wire.os, architecture: wire.architecture, resources: Resources(wire: wire.resources),
      runtimeVersion: wire.runtimeVersion, warrenVersion: wire.warrenVersion, kernel: wire.kernel)
    featureLevel = FeatureLevel(rawValue: wire.featureLevel)
    if wire.hasUnderlay { underlay = Underlay(wire: wire.underlay) }
    ownPorts = wire.ownPorts.compactMap { try? OwnPort(wire: $0) }
    if wire.hasFloatingAddress { floatingAddress = AddressStatus(wire: wire.floatingAddress) }
    dataDirectory = wire.dataDirectory
    bootID = wire.bootID
    if wire.hasOutage { outage = Duration(wire: wire.outage) }
    if wire.hasStartedAt { startedAt = Timestamp(wire: wire.startedAt) }
    if wire.hasAbsentSince { absentSince = Timestamp(wire: wire.absentSince) }
    if wire.hasDevices { devices = NodeDevices(wire: wire.devices) }
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_NodeDescription {
    .with {
      $0.hostname = hostname
      $0.os = os
      $0.architecture = architecture
      $0.resources = resources.wire
      $0.runtimeVersion = runtimeVersion
      $0.warrenVersion = warrenVersion
      $0.kernel = kernel
      $0.featureLevel = featureLevel.rawValue
      if let underlay { $0.underlay = underlay.wire }
      $0.ownPorts = ownPorts.map(\.wire)
      if let floatingAddress { $0.floatingAddress = floatingAddress.wire }
      $0.dataDirectory = dataDirectory
      $0.bootID = bootID
      if let outage { $0.outage = outage.wire }
      if let startedAt { $0.startedAt = startedAt.wire }
      if let absentSince { $0.absentSince = absentSince.wire }
      if let devices { $0.devices = devices.wire }
      $0.restore(unknown)
    }
  }
}

extension NodeDevices {
  fileprivate init(wire: Warren_V1_NodeDevices) {
    self.init()
    paths = wire.paths
    cdiNames = wire.cdi
    problems = wire.problems
  }

  fileprivate var wire: Warren_V1_NodeDevices {
    .with {
      $0.paths = paths
      $0.cdi = cdiNames
      $0.problems = problems
    }
  }
}
