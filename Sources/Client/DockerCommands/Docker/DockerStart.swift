import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct DockerStart: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "start", abstract: "Start stopped containers.",
    discussion: example("warren docker start shop-db-1", "warren docker start -a migrate"))

  @Argument(help: "Names or ids.") var containers: [String]
  @Flag(name: .shortAndLong, help: "Show the container's output until it exits, and exit with its status.")
  var attach = false
  @Flag(name: .shortAndLong, help: .hidden) var interactive = false

  func validate() throws {
    if interactive {
      throw ValidationError("--interactive is not supported; start it, and use 'warren docker exec -it'")
    }
    if attach, containers.count > 1 { throw ValidationError("--attach takes one container") }
  }

  func run() async throws {
    let status = try await ContainerIndex.connected { index -> Int32 in
      let named = try containers.map(index.findEvenIfUnstarted)
      let stopped = named.filter { $0.task.run == nil || $0.state == .exited }
      try index.requireNoRun(among: stopped.filter { !index.canRunAsService($0) })
      let began = attach ? try await index.client.leaderTime(index.options) : nil
      try await index.control(.start, stopped)
      try await index.runAsServices(among: stopped)
      guard let began, let before = named.first else {
        containers.forEach(Terminal.safeLine)
        return 0
      }
      let after = try await ContainerIndex(index.client, index.options)
      let container = try after.find(before.name)
      var logs = ProjectLogs(project: after.project, services: [after.service(of: container)].compactMap(\.self))
      logs.request.since = began
      let earlier = container.task.id == before.task.id ? before.task.status.lastExit : nil
      return try await ExitWait(client: index.client, options: index.options)
        .attach(to: container.task.id, after: earlier, logs: logs)
    }
    throw ExitCode(status)
  }
}

extension ContainerIndex {
  /// Whether the container is the run of a foreground `docker run`, whose service can run it again.
  func canRunAsService(_ container: ProjectContainer) -> Bool {
    let labels = service(of: container)?.spec.labels ?? [:]
    return container.task.run != nil && labels[ServiceSpec.oneOffLabel] != nil
      && labels[ServiceSpec.autoRemoveLabel] == nil
  }

  /// Replaces the runs among these containers with replicas of their services, because a run starts only once.
  func runAsServices(among named: [ProjectContainer]) async throws {
    for container in named where canRunAsService(container) {
      // End the run first, so that its ports are free. Remove it last, so that a refusal leaves the container.
      try await endRuns(among: [container])
      let old = try await client.service(container.task.serviceID.rawValue, options.callOptions)
      var request = Warren_V1_UpdateServiceRequest()
      request.id = old.id
      request.version = old.meta.version
      request.spec = old.spec
      request.spec.replicated.replicas = 1
      request.spec.labels[ServiceSpec.oneOffLabel] = nil
      request.spec.labels[ServiceSpec.containerNameLabel] = container.name
      request.localNodeID = container.task.nodeID?.rawValue ?? ""
      request.requestID = newRequestID()
      let service = try await client.call { [request] in
        try await $0.updateService(request, options: options.callOptions)
      }.service
      try await endRuns(among: [container], removing: true)
      let volumes = container.task.status.anonymousVolumes.isEmpty ? "" : Self.noteOnAnonymousVolumes
      Terminal.warn(
        "\(container.name) ran in the foreground, so it starts with new files\(volumes); "
          + "to keep a container's files, run it with -d")
      var wait = VerdictWait(for: [service], client, options)
      wait.request.untilStarted = true
      do { try await wait.wait() } catch {
        await abandonStart(of: service, after: error)
        throw error
      }
    }
  }

  /// Stops a service whose start has failed and is still being tried. Docker never starts such a container later.
  func abandonStart(of service: Warren_V1_Service, after error: any Error) async {
    guard (error as? WarrenError)?.code != .cancelled,
      let tasks = try? await client.allTasks(service: service.id, currentOnly: true, options.callOptions),
      tasks.contains(where: { !$0.status.state.isTerminal && $0.status.state != .running })
    else { return }
    _ = try? await ServiceControlCall(client: client, options: options, untilStarted: true)
      .run(.stop, on: [service.spec.name], grace: nil, signal: "")
  }

  private static let noteOnAnonymousVolumes = " and anonymous volumes ('warren volume list --deleted' has the old ones)"
}

extension WarrenClient {
  /// The current time by the managers' clock.
  func leaderTime(_ options: ClientSettings) async throws -> Google_Protobuf_Timestamp {
    try await call { try await $0.checkDeploy(.init(), options: options.callOptions) }.checkedAt
  }
}
