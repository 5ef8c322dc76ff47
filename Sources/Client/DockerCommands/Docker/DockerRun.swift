import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Foundation
import Manifests
import Takeover
import WarrenAPI
import WarrenProto

struct DockerRun: AsyncParsableCommand, ServiceVerb {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Run a command in a new container: once, or with -d as a service.",
    discussion: example("warren docker run --rm busybox nproc", "warren docker run -d --name web -p 8080:80 nginx"))

  /// The options of `service create` that mean the same in Docker.
  private static let sharedFields: Set = [
    "mount", "tmpfs", "read-only", "init", "stop-signal", "cap-add", "cap-drop", "device", "gpus", "ulimit",
    "privileged",
    "security-opt", "sysctl", "pid", "ipc", "shm-size", "dns", "dns-search", "dns-option", "platform", "publish",
    "network", "network-alias", "cpus", "memory", "pids-limit", "hostname",
  ]

  @Argument(help: "The image.") var image: String
  @Argument(help: "The command and its arguments (default: the image's).") var command: [String] = []
  @Option(help: "Name of the container and its service.") var name: String?
  @Flag(name: .shortAndLong, help: "Run in the background, and print the task's id.") var detach = false
  @Flag(help: "Remove the container and its anonymous volumes when it exits.") var rm = false
  @Flag(name: .shortAndLong, help: "Pass standard input on.") var interactive = false
  @Flag(name: .shortAndLong, help: "Give the command a terminal.") var tty = false
  @Option(name: .shortAndLong, help: ArgumentHelp("Set a variable, or pass on this shell's.", valueName: "key[=value]"))
  var env: [String] = []
  @Option(help: ArgumentHelp("Set the variables of a file (repeatable).", valueName: "file")) var envFile: [String] = []
  @Option(name: .shortAndLong, help: ArgumentHelp("Add a mount.", valueName: "source:target")) var volume: [String] = []
  @Option(
    help: ArgumentHelp("Mount the volumes and paths of another container (repeatable).", valueName: "container[:ro]"),
    transform: VolumesFrom.init)
  var volumesFrom: [VolumesFrom] = []
  @Option(name: .shortAndLong, help: ArgumentHelp("Add a label.", valueName: "key=value")) var label: [String] = []
  @Option(name: .shortAndLong, help: "Run as this user.") var user = ""
  @Option(name: .shortAndLong, help: "Directory to run in.") var workdir = ""
  @Option(help: "In place of the image's entrypoint.") var entrypoint: String?
  @Option(help: ArgumentHelp("Add a name to /etc/hosts.", valueName: "name:address")) var addHost: [String] = []
  @Option(help: "With --detach: no, on-failure[:N], always or unless-stopped.") var restart = "no"
  @Option(help: "When to pull the image.") var pull = ContainerOptions.PullPolicy.missing
  @Option(help: "runc, or nvidia for the GPUs that NVIDIA_VISIBLE_DEVICES names.") var runtime = "runc"
  @Flag(inversion: .prefixedNo, help: .hidden) var sigProxy = true
  @OptionGroup var health: DockerHealthOptions
  @OptionGroup var logging: DockerLogOptions
  @OptionGroup var fields: FieldOptions<AllFields<Self>>

  static func options(for field: ServiceField) -> [FieldOption] {
    sharedFields.contains(field.name) ? FieldOption.create(field) : []
  }

  func validate() throws {
    if rm, restart != "no" { throw ValidationError("--rm contradicts --restart; leave one of the two out") }
    guard ["runc", "nvidia"].contains(runtime) else {
      throw ValidationError("--runtime \(runtime.quoted) is not supported; use runc, or nvidia for its GPUs")
    }
  }

  func spec() throws -> ServiceSpec {
    var container = ContainerSpec(image: image)
    container.args = command
    container.entrypoint = entrypoint.map { $0.isEmpty ? [] : [$0] }
    container.user = user
    container.workingDirectory = workdir
    container.allowNewPrivileges = true
    container.options.keepsFiles = true
    container.options.pullPolicy = pull
    container.options.hasTTY = tty && detach
    container.options.keepsStdinOpen = interactive && detach
    container.options.extraHosts = addHost.map {
      $0.contains("=") ? $0 : $0.replacing(":", with: "=", maxReplacements: 1)
    }
    container.env = try envFile.flatMap(DocumentReader.system.variables(inRawFile:))
    do {
      container.env += try ShellVariables.assignments(env).map(KeyValue.parseEnvironment)
      for label in try label.map(KeyValue.parseLabel) { container.labels[label.key] = label.value }
      container.mounts = try volume.map { try RunText.mount($0) { URL(filePath: $0).standardizedFileURL.path } }
      try logging.apply(to: &container.options)
    } catch let error as ValueError { throw WarrenError(.invalidArgument, "\(error)") }
    var spec = ServiceSpec(
      name: name ?? "run-\(ServiceID.random().rawValue.prefix(8))", task: TaskSpec(container: container))
    try applyFields(to: &spec)
    do { if runtime == "nvidia" { try spec.task.container.addGPUsOfNVIDIARuntime() } } catch let error as ValueError {
      throw WarrenError(.invalidArgument, "NVIDIA_VISIBLE_DEVICES: \(error)")
    }
    spec.task.restart = try restartPolicy()
    if detach {
      health.apply(to: &spec.task)
      spec.labels[ServiceSpec.containerNameLabel] = name
      if rm { spec.labels[ServiceSpec.autoRemoveLabel] = "true" }
    } else {
      spec.mode = .replicated(replicas: 0)
      spec.labels[ContainerIndex.oneOffLabel] = "true"
    }
    try spec.validate(checkingImage: ImageText.check)
    return spec
  }

  private func restartPolicy() throws -> RestartPolicy {
    guard let match = restart.wholeMatch(of: /no|always|unless-stopped|on-failure(?::(\d{1,6}))?/),
      detach || restart == "no"
    else {
      throw WarrenError(
        .invalidArgument, "--restart needs --detach, and is no, on-failure[:N], always or unless-stopped")
    }
    var policy = RestartPolicy()
    policy.condition = restart == "no" ? .none : restart.hasPrefix("on-failure") ? .onFailure : .any
    policy.maxAttempts = match.1.flatMap { Int($0) } ?? 0
    return policy
  }

  func run() async throws {
    var spec = try spec()
    if !detach, health.asksForCheck { Terminal.warn("the --health options have no effect without --detach") }
    if !detach, !sigProxy { Terminal.warn("--sig-proxy=false has no effect: the container ends with this command") }
    let status = try await ContainerIndex.connected { index in
      // If several source containers mount the same target, the last one wins.
      for source in volumesFrom.reversed() {
        try VolumeSharing.share(from: try index.find(source.name), as: source, with: &spec.task)
      }
      if !spec.task.networks.isEmpty {
        Self.resolveNetworks(of: &spec.task, among: try await index.client.allNetworks(index.options.callOptions))
      }
      try await DockerGuard.check(spec, among: index.nodes, index.client, index.options)
      try await index.freeName(spec.name)
      var request = Warren_V1_CreateServiceRequest()
      request.spec = spec.wire
      request.localNodeID = try await index.client.prepared(spec, index.options.callOptions).localNodeID
      request.requestID = newRequestID()
      let answer = try await index.client.call { [request] in
        try await $0.createService(request, options: index.options.callOptions)
      }
      try [Finding](wire: answer.findings).printAboutData()
      return detach ? try await waitForStart(of: answer.service, index) : try await runOnce(answer.service, index)
    }
    throw ExitCode(status)
  }

  /// Replaces network ids with names. Also binds the published ports to the `host_binding_ipv4` address, if any, of the
  /// task's first non-internal network by name, as Docker does.
  static func resolveNetworks(of task: inout TaskSpec, among networks: [Warren_V1_Network]) {
    for (index, attachment) in task.networks.enumerated() {
      task.networks[index].name = networks.find(attachment.name)?.name ?? attachment.name
    }
    let routed = task.networks.compactMap { networks.find($0.name) }.filter { !$0.internal }
    if let address = routed.sorted(on: \.name).first?.labels[ClusterNetwork.hostAddressLabel] {
      task.bindPorts(to: address)
    }
  }

  private func waitForStart(of service: Warren_V1_Service, _ index: ContainerIndex) async throws -> Int32 {
    var wait = VerdictWait(for: [service], index.client, index.options)
    wait.request.untilStarted = true
    do { try await wait.wait() } catch let error as WarrenError where error.code == .failedPrecondition {
      try? await index.removeAfterExit([service])
      throw error
    }
    let tasks = try await index.client.allTasks(service: service.id, currentOnly: false, index.options.callOptions)
    Terminal.line(tasks.first?.id ?? service.spec.name)
    return 0
  }

  private func runOnce(_ service: Warren_V1_Service, _ index: ContainerIndex) async throws -> Int32 {
    var run = OneOffRun(service: service.spec.name, options: index.options)
    run.labels = ["\(ServiceSpec.containerNameLabel)=\(service.spec.name)"]
    run.servicePorts = true
    run.removes = rm
    run.passesInput = interactive
    run.tty = tty
    func remove() async throws {
      _ = try await index.client.delete(service, index.options.callOptions)
      try await index.client.waitUntilGone(service, index.options)
    }
    let status: Int32
    do { status = try await run.run(index.client) } catch {
      try? await remove()
      throw error
    }
    if rm { try await remove() }
    return status
  }
}

extension ContainerOptions.PullPolicy: Choice {}
