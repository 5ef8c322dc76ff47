import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Foundation
import Manifests

/// The arguments and options that describe a container, for `docker run` and `docker create`.
struct ContainerFlags: ParsableArguments {
  enum Fields: OptionTable {
    static var options: [FieldOption] { ServiceField.dockerRun.flatMap(FieldOption.create) }
  }

  @Argument(help: "The image.") var image: String
  @Argument(help: "The command and its arguments (default: the image's).") var command: [String] = []
  @Option(help: "Name of the container and its service.") var name: String?
  @Flag(help: "Remove the container and its anonymous volumes when it exits.") var rm = false
  @Flag(name: .shortAndLong, help: "Pass standard input on.") var interactive = false
  @Flag(name: .shortAndLong, help: "Give the command a terminal.") var tty = false
  @Option(name: .shortAndLong, help: ArgumentHelp("Set a variable, or pass on this shell's.", valueName: "key[=value]"))
  var env: [String] = []
  @Option(help: ArgumentHelp("Set the variables of a file (repeatable).", valueName: "file")) var envFile: [String] = []
  @Option(help: ArgumentHelp("Add the labels of a file (repeatable).", valueName: "file")) var labelFile: [String] = []
  @Option(name: .shortAndLong, help: ArgumentHelp("Add a mount.", valueName: "source:target")) var volume: [String] = []
  @Option(
    help: ArgumentHelp("Mount the volumes and paths of another container (repeatable).", valueName: "container[:ro]"),
    transform: VolumesFrom.init)
  var volumesFrom: [VolumesFrom] = []
  @Option(help: ArgumentHelp("Give a running container another name (repeatable).", valueName: "container[:alias]"))
  var link: [String] = []
  @Option(name: .shortAndLong, help: "Run as this user.") var user = ""
  @Option(name: .shortAndLong, help: "Directory to run in.") var workdir = ""
  @Option(help: "In place of the image's entrypoint.") var entrypoint: String?
  @Option(help: "no, on-failure[:N], always or unless-stopped.") var restart = "no"
  @Option(help: "When to pull the image.") var pull = ContainerOptions.PullPolicy.missing
  @Option(help: ArgumentHelp("Give GPUs: all, a number, or device=0,1.", valueName: "request")) var gpus: String?
  @Option(help: "runc, or nvidia for the GPUs that NVIDIA_VISIBLE_DEVICES names.") var runtime = "runc"
  @Option(help: ArgumentHelp("Microseconds of CPU time in each --cpu-period.", valueName: "n")) var cpuQuota: Int32 = 0
  @Option(help: ArgumentHelp("In microseconds.", valueName: "n")) var cpuPeriod: Int32 = 100_000
  // As in a Compose file, these two are accepted and have no effect.
  @Option(help: .hidden) var annotation: [String] = []
  @Option(help: .hidden) var memorySwappiness: String?
  @OptionGroup var health: DockerHealthOptions
  @OptionGroup var logging: DockerLogOptions
  @OptionGroup var fields: FieldOptions<Fields>

  func validate() throws {
    if rm, restart != "no" { throw ValidationError("--rm contradicts --restart; leave one of the two out") }
    guard ["runc", "nvidia"].contains(runtime) else {
      throw ValidationError("--runtime \(runtime.quoted) is not supported; use runc, or nvidia for its GPUs")
    }
    guard (1000...1_000_000).contains(cpuPeriod) else { throw ValidationError("--cpu-period is 1000 to 1000000") }
  }

  /// The spec of a service that runs the container. Names of other containers are not resolved yet.
  func spec(among nodes: [ClusterNode] = []) throws -> ServiceSpec {
    do {
      var spec = ServiceSpec(
        name: name ?? "run-\(ServiceID.random().rawValue.prefix(8))", task: TaskSpec(container: try container()))
      if cpuQuota > 0 { spec.task.limits.nanoCPUs = Int64(cpuQuota) * 1_000_000_000 / Int64(cpuPeriod) }
      try fields.apply(to: &spec)
      if let gpus { try spec.task.container.addGPUs(gpus, among: nodes) }
      if runtime == "nvidia" { try spec.task.container.addGPUsOfNVIDIARuntime() }
      spec.task.restart = try restartPolicy()
      health.apply(to: &spec.task)
      spec.labels[ServiceSpec.containerNameLabel] = name
      if rm { spec.labels[ServiceSpec.autoRemoveLabel] = "true" }
      try spec.validate(checkingImage: ImageText.check)
      return spec
    } catch let error as ValueError { throw WarrenError(.invalidArgument, "\(error)") }
  }

  private func container() throws -> ContainerSpec {
    var container = ContainerSpec(image: image)
    container.args = command
    container.entrypoint = entrypoint.map { $0.isEmpty ? [] : [$0] }
    container.user = user
    container.workingDirectory = workdir
    container.allowNewPrivileges = true
    container.options.keepsFiles = true
    container.options.pullPolicy = pull
    container.options.hasTTY = tty
    container.options.keepsStdinOpen = interactive
    container.env = try envFile.flatMap(DocumentReader.system.variables(inRawFile:))
    container.env += try ShellVariables.assignments(env).map(KeyValue.parseEnvironment)
    for label in try labelFile.flatMap(DocumentReader.system.variables(inRawFile:)).map(\.keyAndValue) {
      container.labels[label.key] = label.value
    }
    container.mounts = try volume.map { try RunText.mount($0) { URL(filePath: $0).standardizedFileURL.path } }
    try logging.apply(to: &container.options)
    if !annotation.isEmpty { Terminal.warn("--annotation has no effect; use --label") }
    if memorySwappiness != nil { Terminal.warn("--memory-swappiness has no effect: the node's setting counts") }
    return container
  }

  private func restartPolicy() throws -> RestartPolicy {
    guard let match = restart.wholeMatch(of: /no|always|unless-stopped|on-failure(?::(\d{1,6}))?/) else {
      throw ValueError("--restart is no, on-failure[:N], always or unless-stopped")
    }
    var policy = RestartPolicy()
    policy.condition = restart == "no" ? .none : restart.hasPrefix("on-failure") ? .onFailure : .any
    policy.maxAttempts = match.1.flatMap { Int($0) } ?? 0
    return policy
  }
}

extension ContainerOptions.PullPolicy: Choice {}
