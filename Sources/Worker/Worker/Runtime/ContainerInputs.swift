package import ClusterModel

/// The inputs that the reconcilers prepared for a container. They may hold secrets, so they are never stored or logged.
package struct ContainerInputs: Sendable {
  /// The network of a container, and the files that describe it.
  package struct Network: Sendable, Equatable {
    /// The path of the network namespace; nil for the host network.
    package var namespace: String?
    package var hostsFile: String
    package var hostnameFile: String
    package var resolvConfFile: String
    package var markerFile: String?
  }

  /// Mounts to add to those in the task's spec.
  package var mounts: [Mount] = []
  /// Host paths that other nodes receive as configs. This node has the originals, and mounts those instead.
  package var livePaths: [LivePath] = []
  /// Maps a bind mount's source to a symlink-safe mount point that replaces it. See `VolumeMounter.withPinned`.
  package var pinnedSources: [String: String] = [:]
  /// The sources in `mounts` that must be owned by the container's user.
  package var filesOfUser: [String] = []
  /// Environment variables as `KEY=VALUE`. They override those in the task's spec.
  package var env: [String] = []
  package var login: RegistryLogin?
  /// The decrypted options of the volumes whose options contain credentials.
  package var volumeOptions: [VolumeID: VolumeOptions] = [:]
  package var image: ContainerImage?
  /// The bindings of the volumes in `mounts`. They are stored with the container, in case the journal is lost.
  package var volumes: [VolumeBinding] = []
  /// The container whose network namespace this one joins.
  package var networkOwner: TaskContainer?
  package var network: Network?

  package init() {}
}

extension Optional {
  /// Unwraps an input that an earlier reconciler must have prepared.
  func prepared(_ name: String) throws(WarrenError) -> Wrapped {
    if let self { return self }
    throw WarrenError(.internalError, "the container's \(name) was not prepared; this is a bug in warren; report it")
  }
}
