/// The settings from which a task's container is created. An empty field keeps the image's value.
package struct ContainerSpec: Hashable, Sendable {
  package var image: String
  /// Replaces the image's entrypoint (and drops its command) when given; an empty list clears it.
  package var entrypoint: [String]?
  /// Replaces the image's command when not empty.
  package var args: [String] = []
  /// `KEY=VALUE`, added to the image's; later ones win.
  package var env: [String] = []
  /// `user[:group]`, each a name or a number.
  package var user = ""
  package var workingDirectory = ""
  /// Default: `<service>-<slot>`.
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
  /// Secrets as environment variables. They win over `env`.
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
  /// 0 means the kernel's default, half of memory.
  package var tmpfsSizeBytes: UInt64
  /// An empty volume is not filled from the image.
  package var noCopy = false
  /// Creates a bind mount's source directory if it is missing. A writable mount of this kind pins the slot to its node.
  package var createsSource = false
  /// A bind mount's propagation mode, as in mount_namespaces(7). Empty means `rprivate`.
  package var propagation = ""
  /// How a read-only bind mount treats the mounts below it. `writable` leaves them writable, and `readonly` fails the
  /// task if they cannot be made read-only. Empty makes them read-only where the node supports that.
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
  /// The image pinned to a digest. It always gets a tag, because nodes store `NAME:TAG` or `NAME:TAG@DIGEST`.
  /// - Parameter digest: if empty, the reference is returned unchanged.
  package func image(pinnedTo digest: String) -> String {
    if digest.isEmpty || image.contains("@") { return image }
    let hasTag = image.split(separator: "/").last?.contains(":") == true
    return "\(image)\(hasTag ? "" : ":latest")@\(digest)"
  }
}
