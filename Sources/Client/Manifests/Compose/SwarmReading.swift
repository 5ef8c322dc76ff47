import ClusterModel

/// How a service means something else to `docker stack deploy` than to Warren.
package struct SwarmReading {
  /// A key that Swarm ignores and Warren obeys.
  package struct IgnoredKey {
    package let name: String
    /// Its position in the file, such as `stack.yml:3:5`.
    package let position: String
    /// Whether it gives the container access that Swarm's container does not have.
    package let givesPower: Bool
  }

  package private(set) var ignoredKeys: [IgnoredKey] = []
  /// Whether set-uid programs work in Swarm's container and not in Warren's, although the file does not ask for that.
  private(set) var losesSetUID = false
  /// Whether Swarm restarts the container after exit status 0, and Warren does not, although the file does not say so.
  private(set) var losesRestart = false

  init() {}

  /// https://github.com/docker/cli/blob/v28.5.0/cli/compose/types/types.go has the keys that Docker warns of.
  init(_ service: DocumentValue, _ task: TaskSpec) throws {
    let options = task.container.options
    let power = [
      "privileged": options.isPrivileged, "devices": !task.container.devices.isEmpty, "pid": options.sharesHostPID,
      "ipc": options.sharesHostIPC, "network_mode": task.network == .host || !task.networkOf.isEmpty,
      "security_opt": !options.securityOptions.isEmpty,
    ]
    let others = ["build", "container_name", "depends_on", "domainname", "links", "restart", "shm_size", "tmpfs"]
    let fields = try service.fields()
    ignoredKeys = fields.filter { power[$0.key] != nil || others.contains($0.key) }.map {
      IgnoredKey(name: $0.key, position: $0.keyPlace.description, givesPower: power[$0.key] == true)
    }
    let securityOptions = try service.field("security_opt")?.texts() ?? []
    let isStated = securityOptions.contains { $0.hasPrefix("no-new-privileges") }
    losesSetUID = !task.container.allowNewPrivileges && !options.isPrivileged && !isStated
    losesRestart = task.followsCompose && !fields.contains { $0.key == "restart" }
  }

  /// Warns of a service that swarm-cronjob would start. That tool cannot start anything in Warren.
  static func warnOfCronjob(_ spec: ServiceSpec, in service: DocumentValue, _ reading: ComposeReading) {
    guard spec.labels["swarm.cronjob.enable"] == "true", spec.schedule == nil else { return }
    // The tool's schedule may begin with a time zone and with a field for seconds.
    var fields = spec.labels["swarm.cronjob.schedule", default: ""].replacing("?", with: "*").split(separator: " ")
    let zone = fields.first?.wholeMatch(of: /(?:CRON_)?TZ=(.+)/).map { ", time_zone: \($0.1)" }
    if zone != nil { fields.removeFirst() }
    let schedule =
      fields.first == "@every" || fields.isEmpty ? "MINUTE HOUR * * *" : fields.suffix(5).joined(separator: " ")
    let replicas = spec.mode.replicas == 0 ? ", and remove 'replicas: 0'" : ""
    reading.warn(
      service,
      "has swarm-cronjob's labels, which start nothing in Warren; "
        + "give it 'x-warren: {schedule: \"\(schedule)\"\(zone ?? "")}'\(replicas)")
  }
}

extension DocumentSet {
  /// Says what the files do differently than on Swarm.
  package var differencesFromSwarm: [String] {
    func names(_ isMeant: (SwarmReading) -> Bool) -> String {
      services.filter { isMeant($0.swarm) }.map(\.spec.name).abridgedList
    }
    let keys = Set(services.flatMap(\.swarm.ignoredKeys).map(\.name)).sorted().map { key in
      "\(key) (\(names { $0.ignoredKeys.contains { $0.name == key } }))"
    }
    return [
      (keys.joined(separator: ", "), "Warren obeys keys that Swarm ignores", ""),
      (
        names(\.losesSetUID), "unlike on Swarm, set-uid programs gain no privileges in",
        "; if one needs them, add 'security_opt: [\"no-new-privileges:false\"]'"
      ),
      (names(\.losesRestart), "unlike on Swarm, exit status 0 is final in", "; to restart, add 'restart: always'"),
    ].filter { !$0.0.isEmpty }.map { "\($1): \($0)\($2)" }
  }
}
