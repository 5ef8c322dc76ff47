package import ClusterModel

/// What the node's reconcilers prepared for a container. It may hold secrets, so it is never stored or logged.
package struct ContainerInputs: Sendable {
  /// The network of a container, and the files that describe it.
  package struct Network: Sendable, Equatable {
    /// The path of its namespace; nil for the node's own network.
    package var namespace: String?
    package var hostsFile: String
    package var hostnameFile: String
    package var resolvConfFile: String
    package var markerFile: String?
  }

  /// In addition to the task's own.
  package var mounts: [Mount] = []
  /// The originals that this node has. They replace their copies among the mounts.
  package var livePaths: [LivePath] = []
  /// By the source of a bind mount: the mount point that the runtime is given instead.
  package var pinnedSources: [String: String] = [:]
  /// The sources among `mounts` that are to belong to the container's user.
  package var filesOfUser: [String] = []
  /// `KEY=VALUE`; these win over the task's own.
  package var env: [String] = []
  /// For the image's registry.
  package var login: RegistryLogin?
  /// The options of sealed volumes, with their credentials.
  package var volumeOptions: [VolumeID: VolumeOptions] = [:]
  package var image: ContainerImage?
  /// The volumes among `mounts`. The container records them, for a worker that has lost its journal.
  package var volumes: [VolumeBinding] = []
  /// The container whose network namespace it joins.
  package var networkOwner: TaskContainer?
  package var network: Network?

  package init() {}
}

extension Optional {
  /// An input that an earlier reconciler must have prepared.
  func prepared(_ name: String) throws(WarrenError) -> Wrapped {
    if let self { return self }
    throw WarrenError(.internalError, "the container's \(name) was not prepared; this is a bug in warren; report it")
  }
}
