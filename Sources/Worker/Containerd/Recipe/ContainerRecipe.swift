package import ClusterModel

/// Everything needed to make one container.
package struct ContainerRecipe: Sendable {
  package enum Network: Hashable, Sendable {
    case host
    /// A new network namespace, which has only a loopback interface.
    case isolated
    /// The network namespace at this path, which must exist when the container is created.
    case namespace(path: String)
  }

  /// The container's id, unique in the containerd namespace, which also names its snapshot and cgroup. It has at most
  /// 76 characters: letters, digits, and single `.`, `_` or `-` between them.
  package var id: String
  package var image: PreparedImage
  /// The name of a writable layer that outlives the container. The layer is created if it does not exist.
  package var keptFiles: String?

  package var spec: ContainerSpec
  package var limits = Resources()
  package var reservations = Resources()
  /// The maximum number of processes; 0 means the default, 4096.
  package var pidsLimit = 0
  package var hostname: String
  package var network: Network
  /// Files on the node to mount over the container's files; nil keeps the file from the image.
  package var hostsFile: String?
  package var resolvConfFile: String?
  package var hostnameFile: String?
  /// An empty file to mount as `/.dockerenv`, which programs check to detect that they are in a container.
  package var markerFile: String?
  /// Files on the node whose owner is changed to the container's user.
  package var filesOfUser: [String] = []
  /// Labels such as `warren.service` and `warren.task`, by which a restarted worker adopts the container.
  package var labels: [String: String] = [:]
  /// Data that is stored with the container and is too large for labels: at most a few hundred kilobytes.
  package var memo: [UInt8] = []
  /// The directory for the container's output, created if missing. See `LogReader`.
  package var logDirectory: String
  /// The lines that tell the log driver where else to send the output; see `parse_settings` in LogDriver.c.
  package var logForwarding: [String] = []

  package init(
    id: String, image: PreparedImage, spec: ContainerSpec, hostname: String, network: Network, logDirectory: String
  ) {
    self.id = id
    self.image = image
    self.spec = spec
    self.hostname = hostname
    self.network = network
    self.logDirectory = logDirectory
  }
}

extension ContainerRecipe {
  /// The command line, by Docker's rules: an explicit entrypoint discards the image's command, and explicit arguments
  /// replace that command.
  package var commandLine: [String] {
    let entrypoint = spec.entrypoint ?? image.config.entrypoint
    let command = spec.args.isEmpty && spec.entrypoint == nil ? image.config.command : spec.args
    // `ENTRYPOINT [""]` is how an image clears the entrypoint of its base.
    return (entrypoint == [""] ? [] : entrypoint) + command
  }
}
