import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct DockerRun: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Run a command in a new container: once, or with -d or --restart as a service.",
    discussion: example("warren docker run --rm busybox nproc", "warren docker run -d --name web -p 8080:80 nginx"))

  @Flag(name: .shortAndLong, help: "Run in the background, and print the task's id.") var detach = false
  @Flag(inversion: .prefixedNo, help: .hidden) var sigProxy = true
  @OptionGroup var flags: ContainerFlags

  func run() async throws {
    let status = try await ContainerIndex.connected { index in
      let creation = try await ContainerCreation(flags: flags, index: index)
      return detach || flags.restart != "no" ? try await runAsService(creation) : try await runOnce(creation)
    }
    throw ExitCode(status)
  }

  private func runAsService(_ creation: ContainerCreation) async throws -> Int32 {
    if !detach, flags.interactive {
      Terminal.warn("with --restart, the container gets no input from here; use 'warren docker exec -it'")
    }
    let index = creation.index
    let service = try await creation.create(to: .start)
    let task = try await creation.awaitTask(of: service)
    if detach {
      Terminal.line(task.rawValue)
      return 0
    }
    var logs = ProjectLogs(project: index.project, services: [service])
    // A reader that names its start is told if the log no longer reaches back to it.
    logs.request.since = Timestamp.epoch.wire
    return try await ExitWait(client: index.client, options: index.options).attach(to: task, after: nil, logs: logs)
  }

  private func runOnce(_ creation: ContainerCreation) async throws -> Int32 {
    if flags.health.asksForCheck { Terminal.warn("the --health options have no effect without --detach") }
    if !sigProxy { Terminal.warn("--sig-proxy=false has no effect: the container ends with this command") }
    let service = try await creation.create(to: .holdRun)
    var run = OneOffRun(service: service.spec.name, options: creation.index.options)
    run.labels = ["\(ServiceSpec.containerNameLabel)=\(service.spec.name)"]
    run.servicePorts = true
    run.removes = flags.rm
    run.passesInput = flags.interactive
    run.tty = flags.tty
    let status: Int32
    do { status = try await run.run(creation.index.client) } catch {
      try? await creation.remove(service)
      throw error
    }
    if flags.rm { try await creation.remove(service) }
    return status
  }
}

struct DockerCreate: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "create", abstract: "Create a container, to start it later or to copy files from it.",
    discussion: example("warren docker create --name web -p 8080:80 nginx"))

  @OptionGroup var flags: ContainerFlags

  func run() async throws {
    try await ContainerIndex.connected { index in
      let creation = try await ContainerCreation(flags: flags, index: index)
      Terminal.line(try await creation.awaitTask(of: creation.create(to: .wait)).rawValue)
    }
  }
}
