import ClusterModel
import Manifests

/// The effective settings of a service's container, by Compose key, for comparison. The image's defaults are filled in,
/// so it does not matter whether a file repeats them.
struct ServiceSettings {
  private var values: [String: [String]] = [:]

  /// The keys that are compared only if Docker's container has them. Warren may set these keys where Docker did not.
  /// That is harmless, because none of them grants access.
  private static let additiveKeys = ["label ", "alias ", "restart", "container_name", "no-new-privileges"]

  /// - Parameter image: the `Config` of `docker image inspect`.
  init(_ spec: ServiceSpec, image: DockerObject, server: DockerServer) {
    addProcess(spec.task, image: image)
    addMounts(spec.task.container)
    addNetworks(spec.task, server: server)
    addPrivileges(spec.task)
    for (key, value) in spec.labels where !ServiceSpec.ownLabels.contains(key) { values["label \(key)"] = [value] }
    values["container_name"] = spec.containerName.map { [$0] }
    values["restart"] = spec.task.restart.condition == .any ? ["always"] : nil
  }

  /// Returns the keys whose values differ between these settings and `file`. Values are never shown, because any of
  /// them may be a secret.
  func keys(differingIn file: ServiceSettings) -> [String] {
    Set(values.keys).union(file.values.keys).sorted().filter { key in
      if values[key] == nil, Self.additiveKeys.contains(where: key.hasPrefix) { return false }
      return values[key] != file.values[key]
    }
  }

  private mutating func addProcess(_ task: TaskSpec, image: DockerObject) {
    let container = task.container
    for (key, value) in (image["Env"].texts + container.env).map(\.keyAndValue) { values["variable \(key)"] = [value] }
    for key in container.options.unsetEnv { values["variable \(key)"] = nil }
    let inheritsCommand = container.entrypoint == nil && container.args.isEmpty
    values["command"] =
      (container.entrypoint ?? image["Entrypoint"].texts) + (inheritsCommand ? image["Cmd"].texts : container.args)
    values["user"] = [container.user.isEmpty ? image["User"].text : container.user]
    let directory = container.workingDirectory.isEmpty ? image["WorkingDir"].text : container.workingDirectory
    values["working_dir"] = [directory.isEmpty ? "/" : directory.normalisedPath]
    values["init"] = ["\(container.initProcess)"]
    values["tty"] = ["\(container.options.hasTTY)"]
    values["stdin_open"] = ["\(container.options.keepsStdinOpen)"]
    let signal = [container.stopSignal, image["StopSignal"].text].first { !$0.isEmpty } ?? "TERM"
    values["stop_signal"] = [String(signal.uppercased().trimmingPrefix("SIG"))]
    values["stop_grace_period"] = ["\(container.stopGrace.components.seconds)"]
    values["healthcheck"] = task.ignoresImageHealth ? [] : Self.healthCommand(of: task, image: image)
  }

  private static func healthCommand(of task: TaskSpec, image: DockerObject) -> [String] {
    if case .exec(let command)? = task.readiness?.probe { return command }
    let test = image["Healthcheck"]["Test"].texts
    return (test.first == "CMD-SHELL" ? ["/bin/sh", "-c"] : []) + test.dropFirst()
  }

  /// Adds the mounts. Skips anonymous volumes, which may also come from the image, and which `ProjectPlan` checks.
  private mutating func addMounts(_ container: ContainerSpec) {
    for mount in container.mounts where !mount.isAnonymousVolume {
      let source = mount.kind == .bind ? mount.source.realPath : mount.source
      let propagation = mount.propagation == "rprivate" ? "" : mount.propagation
      values["mount \(mount.target.normalisedPath)"] =
        ["\(mount.kind) \(mount.readOnly) \(mount.tmpfsSizeBytes)", source, mount.subpath, propagation]
        + mount.tmpfsOptions.sorted()
    }
    // Treat Warren's Docker API and the real docker.sock as the same mount. A Warren-only setting chooses between them,
    // and Docker's container shows no trace of that setting.
    let sockets = container.mounts.filter { $0.source.hasSuffix("run/docker.sock") }.map(\.target)
    for path in container.options.dockerAPIPaths + sockets { values["mount \(path)"] = ["socket"] }
  }

  private mutating func addNetworks(_ task: TaskSpec, server: DockerServer) {
    let networks = task.networks.map(\.name).sorted()
    values["network_mode"] = ["\(task.network)", task.networkOf]
    for network in task.networks {
      values["network \(network.name)"] = [network.address?.description ?? ""]
      for alias in network.aliases + task.networkAliases { values["alias \(alias) in \(network.name)"] = [] }
    }
    let ports = task.ports.filter { _ in task.network == .bridge }.map { port in
      let address = port.hostIP.isEmpty ? server.hostAddress(of: networks) : port.hostIP
      let shown = ["0.0.0.0", "::"].contains(address) ? "" : address
      return "\(shown) \(port.hostPort) \(port.containerPort) \(port.transport)"
    }
    values["ports"] = Set(ports).sorted()
    if task.network == .bridge { values["hostname"] = [task.container.hostname] }
    values["extra_hosts"] = task.container.options.extraHosts.sorted()
    values["dns"] = task.container.options.dns
    values["dns_search"] = task.container.options.dnsSearch
    values["dns_opt"] = task.container.options.dnsOptions
  }

  private mutating func addPrivileges(_ task: TaskSpec) {
    let container = task.container
    let options = container.options
    values["privileged"] = ["\(options.isPrivileged)"]
    values["read_only"] = ["\(container.readOnly)"]
    values["cap_add"] = container.capAdd.sorted()
    values["cap_drop"] = container.capDrop.sorted()
    values["group_add"] = options.groups.sorted()
    values["security_opt"] = options.isPrivileged ? [] : options.securityOptions.sorted()
    if !container.allowNewPrivileges { values["no-new-privileges"] = [] }
    values["devices"] = container.devices.map(Self.fullDevice).sorted() + options.deviceCgroupRules.sorted()
    values["sysctls"] = options.sysctls.sorted()
    values["pid"] = ["\(options.sharesHostPID)"]
    values["ipc"] = ["\(options.sharesHostIPC)"]
    values["pids_limit"] = ["\(task.pidsLimit)"]
    values["cpu_shares"] = ["\(options.cpuShares)"]
    values["oom_score_adj"] = ["\(options.oomScoreAdjust)"]
    values["mem_limit"] = ["\(task.limits.memoryBytes)"]
    // Compare in thousandths, because Compose keeps the number of cores as a 32-bit float.
    values["cpus"] = ["\((task.limits.nanoCPUs + 500_000) / 1_000_000)"]
    values["shm_size"] = ["\(options.shmBytes == 0 ? 64 << 20 : options.shmBytes)"]
    values["ulimits"] = container.ulimits.map { "\($0.name) \($0.soft) \($0.hard)" }.sorted()
  }

  /// Expands a device to the full form `HOST:CONTAINER:ACCESS`. A Compose file may leave out the last two parts.
  private static func fullDevice(_ text: String) -> String {
    if CDIName.isValid(text) { return text }
    let parts = text.split(separator: ":").map(String.init)
    let paths = parts.filter { $0.hasPrefix("/") }
    let access = parts.last { !$0.hasPrefix("/") } ?? "rwm"
    return "\(paths.first ?? ""):\(paths.last ?? ""):\(access)"
  }
}
