import ClusterModel
import OCI

/// Builds a container's OCI runtime spec. The result depends only on the `ContainerRecipe`, the image's user and group
/// files, and the `NodeFacts`.
///
/// The defaults are Docker's, except that set-uid programs cannot gain privileges unless the service allows it.
struct SpecBuilder {
  var recipe: ContainerRecipe
  var facts: NodeFacts
  var users: ImageUsers
  /// The container's cgroup is `/<root>/<id>`.
  var cgroupRoot: String

  var options: ContainerOptions { recipe.spec.options }

  /// - Throws: `WarrenError` naming the setting that this node or this image cannot satisfy.
  func build() throws(WarrenError) -> RuntimeSpec {
    let (add, drop) = options.isPrivileged ? (["ALL"], []) : (recipe.spec.capAdd, recipe.spec.capDrop)
    let capabilities = try CapabilitySet.resolve(add: add, drop: drop, available: facts.capabilities)
    var spec = RuntimeSpec(
      process: try process(capabilities: capabilities), root: .init(readonly: recipe.spec.readOnly))
    spec.hostname = recipe.hostname
    spec.mounts = try mounts()
    spec.linux.rootfsPropagation = rootPropagation
    spec.linux.namespaces = namespaces
    spec.linux.cgroupsPath = "/\(cgroupRoot)/\(recipe.id)"
    if !options.isUnconfined(by: "seccomp") {
      spec.linux.seccomp = SeccompProfile.profile(architecture: facts.architecture, capabilities: capabilities)
    }
    if !options.isUnconfined(by: "systempaths") {
      (spec.linux.maskedPaths, spec.linux.readonlyPaths) = (Self.maskedPaths, Self.readonlyPaths)
    }
    spec.linux.sysctl = kernelSettings
    let devices = try devices()
    spec.linux.devices = devices.isEmpty ? nil : devices.map(\.node)
    spec.linux.resources = resources(devices: devices)
    for edits in facts.cdiEdits { try apply(edits, to: &spec) }
    return spec
  }

  private func process(capabilities: [String]) throws(WarrenError) -> RuntimeSpec.Process {
    let resolved = try users.resolve(
      recipe.spec.user.isEmpty ? recipe.image.config.user : recipe.spec.user, groups: options.groups)
    var process = RuntimeSpec.Process(
      user: resolved.user, args: try arguments(), env: environment(home: resolved.home), cwd: workingDirectory,
      noNewPrivileges: !recipe.spec.allowNewPrivileges && !options.isPrivileged)
    if options.needsTerminal { process.terminal = true }
    process.capabilities = RuntimeSpec.Capabilities(capabilities)
    // Always set this, or the container would inherit containerd's value, which its systemd unit sets to -999.
    process.oomScoreAdj = max(options.oomScoreAdjust, facts.minimumOOMScoreAdjust)
    if facts.appArmorProfile != nil, !options.isUnconfined(by: "apparmor") {
      process.apparmorProfile =
        options.securityOptions.last { $0.hasPrefix("apparmor=") }?.keyAndValue.value ?? facts.appArmorProfile
    }
    process.rlimits = try resourceLimits()
    return process
  }

  private var workingDirectory: String {
    let chosen =
      recipe.spec.workingDirectory.isEmpty ? recipe.image.config.workingDirectory : recipe.spec.workingDirectory
    return chosen.isEmpty ? "/" : chosen
  }

  private func arguments() throws(WarrenError) -> [String] {
    let arguments = recipe.commandLine
    guard !arguments.isEmpty else {
      throw WarrenError(
        .invalidArgument,
        "the image \(recipe.image.reference) names no program to run; give one after the image's name or with --entrypoint"
      )
    }
    guard recipe.spec.initProcess else { return arguments }
    return [initPath, "--"] + arguments
  }

  /// The image's variables, then those of the service. A later variable replaces an earlier one of the same name.
  private func environment(home: String?) -> [String] {
    let inherited = recipe.image.config.env.filter { !options.unsetEnv.contains($0.keyAndValue.key) }
    var result = ["PATH=" + Self.defaultPath, "HOSTNAME=" + recipe.hostname].merged(
      with: (options.hasTTY ? ["TERM=xterm"] : []) + inherited + recipe.spec.env)
    if !result.contains(where: { $0.hasPrefix("HOME=") }) { result.append("HOME=" + (home ?? "/")) }
    return result
  }

  private var namespaces: [RuntimeSpec.Namespace] {
    var result = [RuntimeSpec.Namespace(.pid), .init(.ipc), .init(.uts), .init(.mount)]
    result.removeAll { $0.type == .pid && options.sharesHostPID || $0.type == .ipc && options.sharesHostIPC }
    if case .namespace(let path) = recipe.network { result.append(.init(.network, path: path)) }
    if recipe.network == .isolated { result.append(.init(.network)) }
    if facts.cgroupV2 { result.append(.init(.cgroup)) }
    return result
  }

  /// The container's sysctls. As in Docker, a container with its own network namespace lets any user ping and listen on
  /// low ports. A container on the host network uses the node's settings.
  private var kernelSettings: [String: String]? {
    let own = ["net.ipv4.ip_unprivileged_port_start": "0", "net.ipv4.ping_group_range": "0 \(facts.highestGroupID)"]
    let usual = recipe.network == .host ? [:] : own
    let all = usual.merging(options.sysctls.map { ($0.keyAndValue.key, $0.keyAndValue.value) }) { $1 }
    return all.isEmpty ? nil : all
  }

  private static let defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

  private static let maskedPaths = [
    "/proc/acpi", "/proc/asound", "/proc/interrupts", "/proc/kcore", "/proc/keys", "/proc/latency_stats",
    "/proc/sched_debug", "/proc/scsi",
    "/proc/timer_list", "/proc/timer_stats", "/sys/devices/virtual/powercap", "/sys/firmware",
  ]

  private static let readonlyPaths = ["/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"]
}
