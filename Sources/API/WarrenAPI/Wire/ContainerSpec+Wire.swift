package import ClusterModel
package import WarrenProto

extension ContainerSpec {
  package init(wire: Warren_V1_ContainerSpec) throws(WarrenError) {
    self.init(image: wire.image)
    entrypoint = wire.entrypointSet || !wire.entrypoint.isEmpty ? wire.entrypoint : nil
    args = wire.args
    env = wire.env
    user = wire.user
    workingDirectory = wire.workingDirectory
    hostname = wire.hostname
    labels = wire.labels
    mounts = try wire.mounts.map(Mount.init(wire:))
    readOnly = wire.readOnly
    capAdd = wire.capAdd
    capDrop = wire.capDrop
    devices = wire.devices
    initProcess = wire.init_p
    stopSignal = wire.stopSignal
    if wire.hasStopGrace { stopGrace = Duration(wire: wire.stopGrace) }
    ulimits = wire.ulimits.map(Ulimit.init(wire:))
    allowNewPrivileges = wire.allowNewPrivileges
    secrets = wire.secrets.map(SecretReference.init(wire:))
    secretEnv = wire.secretEnv.map(SecretReference.init(wire:))
    configs = wire.configs.map(SecretReference.init(wire:))
    if wire.hasOptions { options = ContainerOptions(wire: wire.options) }
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_ContainerSpec {
    .with {
      $0.image = image
      $0.entrypoint = entrypoint ?? []
      $0.entrypointSet = entrypoint != nil
      $0.args = args
      $0.env = env
      $0.user = user
      $0.workingDirectory = workingDirectory
      $0.hostname = hostname
      $0.labels = labels
      $0.mounts = mounts.map(\.wire)
      $0.readOnly = readOnly
      $0.capAdd = capAdd
      $0.capDrop = capDrop
      $0.devices = devices
      $0.init_p = initProcess
      $0.stopSignal = stopSignal
      $0.stopGrace = stopGrace.wire
      $0.ulimits = ulimits.map(\.wire)
      $0.allowNewPrivileges = allowNewPrivileges
      $0.secrets = secrets.map(\.wire)
      $0.secretEnv = secretEnv.map(\.wire)
      $0.configs = configs.map(\.wire)
      if options != ContainerOptions() { $0.options = options.wire }
      $0.restore(unknown)
    }
  }
}
