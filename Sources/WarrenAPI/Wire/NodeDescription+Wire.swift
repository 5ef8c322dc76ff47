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
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_NodeDescription {
    var message = Warren_V1_NodeDescription()
    message.hostname = hostname
    message.os = os
    message.architecture = architecture
    message.resources = resources.wire
    message.runtimeVersion = runtimeVersion
    message.warrenVersion = warrenVersion
    message.kernel = kernel
    message.featureLevel = featureLevel.rawValue
    if let underlay { message.underlay = underlay.wire }
    message.ownPorts = ownPorts.map(\.wire)
    if let floatingAddress { message.floatingAddress = floatingAddress.wire }
    message.restore(unknown)
    return message
  }
}
