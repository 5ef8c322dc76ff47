/// The settings from which a task's container is created. An empty field keeps the image's value.
package struct ContainerSpec: Hashable, Sendable {
  package var image: String
  /// If set, replaces the image's entrypoint, and the image's command is ignored. An empty list means no entrypoint.
  package var entrypoint: [String]?
  /// Replaces the image's command when not empty.
  package var args: [String] = []
  /// Environment variables as `KEY=VALUE`, added to those of the image. If a key occurs twice, the later entry wins.
  package var env: [String] = []
  /// `user[:group]`, each a name or a number.
  package var user = ""
  package var workingDirectory = ""
  /// The container's host name. If empty, `ClusterTask.hostname(on:)` derives one: `<service>-<slot>` for a replica,
  /// `<service>-<node>` for a global service's task, and a name ending in `-run-<id>` for a one-off or job task.
  package var hostname = ""
  package var labels: [String: String] = [:]
  package var mounts: [Mount] = []
  package var readOnly = false
  /// Capabilities without the `CAP_` prefix, or `ALL`.
  package var capAdd: [String] = []
  package var capDrop: [String] = []
  /// Host devices, each as `HOST[:CONTAINER[:rwm]]` or as a `CDIName`.
  package var devices: [String] = []
  /// Runs a small init as process 1 that reaps zombies and forwards signals.
  package var initProcess = false
  package var stopSignal = ""
  /// The time between the stop signal and SIGKILL.
  package var stopGrace: Duration = .seconds(10)
  package var ulimits: [Ulimit] = []
  /// Lets set-uid programs gain privileges (`sudo`, `ping`); off by default.
  package var allowNewPrivileges = false
  /// Secrets as files, which are mounted read-only from memory.
  package var secrets: [SecretReference] = []
  package var configs: [SecretReference] = []
  /// Secrets as environment variables. They override entries of `env` with the same name.
  package var secretEnv: [SecretReference] = []
  package var options = ContainerOptions()
  package var unknown = UnknownFields()

  package init(image: String) { self.image = image }
}

package struct Mount: Hashable, Sendable {
  package enum Kind: UInt8, Sendable { case bind = 1, tmpfs, volume }

  package var kind: Kind
  /// An absolute path on the node, or a volume's name. Empty for a tmpfs and an anonymous volume.
  package var source: String
  /// Absolute path in the container.
  package var target: String
  package var readOnly: Bool
  /// The size of a tmpfs. 0 means the kernel's default, which is half of the node's memory.
  package var tmpfsSizeBytes: UInt64
  /// Whether an empty volume stays empty, instead of being filled with the image's files at the target.
  package var noCopy = false
  /// Whether a missing bind source is created as a directory. Such a mount, if writable, pins the replica to its node.
  package var createsSource = false
  /// A bind mount's propagation mode, as in mount_namespaces(7). Empty means `rprivate`.
  package var propagation = ""
  /// Whether submounts of a read-only bind mount are read-only too. `writable`: no. `readonly`: yes, and the task fails
  /// if the node cannot enforce it. Empty: yes, if the node supports it.
  package var recursive = ""
  /// The part of the volume to mount. Empty means the whole volume.
  package var subpath = ""
  /// The options of a tmpfs other than its size, as for mount(8).
  package var tmpfsOptions: [String] = []
  package var unknown = UnknownFields()

  package init(kind: Kind, source: String = "", target: String, readOnly: Bool = false, tmpfsSizeBytes: UInt64 = 0) {
    self.kind = kind
    self.source = source
    self.target = target
    self.readOnly = readOnly
    self.tmpfsSizeBytes = tmpfsSizeBytes
  }
}

package struct Ulimit: Hashable, Sendable {
  /// The resource's name from `setrlimit(2)`, in lower case and without `RLIMIT_`, such as `nofile`.
  package var name: String
  package var soft: UInt64
  package var hard: UInt64
  package var unknown = UnknownFields()

  package init(name: String, soft: UInt64, hard: UInt64) {
    self.name = name
    self.soft = soft
    self.hard = hard
  }
}

extension ContainerSpec {
  /// The image pinned to a digest. The result always has a tag, because nodes store images as `NAME:TAG` or
  /// `NAME:TAG@DIGEST`.
  /// - Parameter digest: if empty, the reference is returned unchanged.
  package func image(pinnedTo digest: String) -> String {
    if digest.isEmpty || image.contains("@") { return image }
    let hasTag = image.split(separator: "/").last?.contains(":") == true
    return "\(image)\(hasTag ? "" : ":latest")@\(digest)"
  }
}
