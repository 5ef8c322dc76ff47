import ClusterModel

extension ServiceField {
  static let process: [ServiceField] = [
    value(
      "image", "image", "Image to run, for example nginx or registry.local:5000/team/app:1.2.", \.task.container.image,
      { $0 }
    ).with { ($0.shortName, $0.completion) = ("i", .images) },
    value(
      "entrypoint", "program", "Program to run instead of the image's entrypoint; empty for none.",
      \.task.container.entrypoint
    ) {
      $0.isEmpty ? [] : [$0]
    }.with { $0.parseList = { words in { $0.task.container.entrypoint = words } } },
    ServiceField(
      "command", "command", "Arguments that replace the image's command.",
      .arguments { words in { $0.task.container.args = words } }),
    list(
      "env", "key=value", "Set an environment variable.", \.task.container.env, KeyValue.parseEnvironment,
      identityName: "key", identity: { $0.keyAndValue.key }
    ).with { ($0.shortName, $0.traits, $0.pairName) = ("e", [.sensitive], "environment variable") },
    list(
      "label", "key=value", "Label the service.", \.labelPairs, KeyValue.parseLabel, identityName: "key",
      identity: { $0.key }
    )
    .with { ($0.shortName, $0.pairName) = ("l", "label") },
    value("user", "user[:group]", "Run as this user.", \.task.container.user, { $0 }),
    value("workdir", "path", "Working directory in the container.", \.task.container.workingDirectory, { $0 }),
    value(
      "hostname", "name", "Host name in the container (default: <service>-<slot>).", \.task.container.hostname, { $0 }),
    flag("init", "Run a small init as process 1 that reaps zombies and forwards signals.") {
      $0.task.container.initProcess = $1
    },
    value(
      "stop-signal", "signal", "Signal that asks the container to stop (default: the image's, else SIGTERM).",
      \.task.container.stopSignal, SignalName.parse),
    value(
      "stop-timeout", "duration", "Time between the stop signal and SIGKILL (default: 10s).",
      \.task.container.stopGrace,
      DurationText.parse),
  ]

  static let files: [ServiceField] = [
    list(
      "mount", "mount",
      "Mount a volume or a path of the node: NAME:/b[:ro], /a:/b[:ro], or type=volume|bind,source=…,target=/b[,readonly][,nocopy][,create].",
      \.task.container.mounts, MountText.parse, identityName: "path", identity: { $0.target }),
    list(
      "tmpfs", "path", "Mount memory as a file system: /path[:size=64MiB].", \.task.container.mounts,
      MountText.parseTmpfs,
      identity: { $0.target }),
    flag("read-only", "Make the container's root file system read-only.") { $0.task.container.readOnly = $1 },
  ]

  static let secrets: [ServiceField] = [
    list(
      "secret", "secret", "Mount a secret at /run/secrets/NAME: NAME[,target=PATH][,uid=N][,gid=N][,mode=0400].",
      \.task.container.secrets, SecretText.parseSecret, identityName: "name", identity: { $0.target },
      alias: { $0.name }),
    list(
      "secret-env", "variable=name", "Set an environment variable to a secret's value.", \.task.container.secretEnv,
      SecretText.parseEnvironment, identityName: "variable", identity: { $0.target }
    ).with { ($0.traits, $0.pairName) = ([.sensitive], "secret variable") },
    list(
      "config", "config", "Mount a config: NAME,target=PATH[,uid=N][,gid=N][,mode=0444].", \.task.container.configs,
      SecretText.parseConfig, identityName: "name", identity: { $0.target }, alias: { $0.name }),
  ]

  static let privileges: [ServiceField] = [
    list(
      "cap-add", "name", "Add a capability, for example NET_ADMIN.", \.task.container.capAdd, CapabilityName.parse,
      identity: { $0 }, parseIdentity: CapabilityName.parse, opposite: \ServiceSpec.task.container.capDrop),
    list(
      "cap-drop", "name", "Take a capability away, or ALL.", \.task.container.capDrop, CapabilityName.parse,
      identity: { $0 }, parseIdentity: CapabilityName.parse, opposite: \ServiceSpec.task.container.capAdd),
    list(
      "device", "device", "Give a device of the node: /dev/host[:/dev/container[:rwm]], or a CDI name.",
      \.task.container.devices,
      DeviceText.parse, identityName: "path", identity: DeviceText.containerPath,
      parseIdentity: DeviceText.containerPath),
    value(
      "gpus", "request", "Give NVIDIA GPUs: all, a number, or device=0,1. 0 takes them away.",
      parse: DeviceRequest.parse
    ) {
      (spec, names: [String]) in
      let others = spec.task.container.devices.filter { !$0.hasPrefix(CDIName.gpuPrefix) && !names.contains($0) }
      spec.task.container.devices = others + names
    },
    list(
      "ulimit", "name=soft[:hard]", "Limit a resource of each process: nofile=1024[:4096].", \.task.container.ulimits,
      UlimitText.parse, identityName: "name", identity: { $0.name }),
    flag("allow-new-privileges", "Let set-uid programs such as sudo gain privileges.") {
      $0.task.container.allowNewPrivileges = $1
    },
  ]
}

extension ServiceSpec {
  /// The labels as a list. If a key is repeated, the later value wins.
  fileprivate var labelPairs: [(key: String, value: String)] {
    get { labels.map { ($0.key, $0.value) } }
    set { labels = Dictionary(newValue.map { ($0.key, $0.value) }) { $1 } }
  }
}
