import ClusterModel
import OCI

extension ContainerSpec {
  /// The settings that an image gives its containers.
  init(defaultsOf config: ImageConfig) {
    self.init(image: "")
    entrypoint = config.entrypoint
    args = config.command
    env = config.env
    user = config.user
    workingDirectory = config.workingDirectory
    labels = config.labels
    stopSignal = config.stopSignal ?? ""
    mounts = config.volumes.map { Mount(kind: .volume, target: $0) }
    options.exposedPorts = config.exposedPorts
  }
}
