import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

/// All tasks of the cluster, presented as Docker containers.
struct ContainerIndex {
  let client: WarrenClient
  let options: ClientSettings
  let services: [Warren_V1_Service]
  let nodes: [ClusterNode]
  /// The containers, newest first.
  let containers: [ProjectContainer]
  private let tasks: [ClusterTask]

  /// A nameless project, whose methods can act on the services of any stack.
  var project: Project { Project(name: "", outline: nil, options: options) }

  init(_ client: WarrenClient, _ options: ClientSettings) async throws {
    self.client = client
    self.options = options
    services = try await client.allServices(options.callOptions)
    nodes = try await client.clusterNodes(options.callOptions)
    let tasks = try await client.allTasks(service: "", currentOnly: false, options.callOptions)
      .map { try ClusterTask(wire: $0) }
    self.tasks = tasks
    let unstarted = try services.flatMap(Self.placeholders)
    containers = Dictionary(grouping: services) { $0.stack ?? "" }.flatMap { stack, services in
      let project = Project(name: stack, outline: nil, options: options)
      return project.containers(of: services, among: tasks + unstarted, withOneOffs: true)
    }.sorted { ($1.task.meta.createdAt, $0.name) < ($0.task.meta.createdAt, $1.name) }
  }

  /// Returns placeholder tasks for a service that has never started, because Docker lists created containers too.
  private static func placeholders(for service: Warren_V1_Service) throws -> [ClusterTask] {
    guard service.wasNeverStarted, !service.isOnlyForRuns, !service.deleting, !service.spec.hasSchedule else {
      return []
    }
    let stored = try ClusterService(wire: service)
    return (0..<(stored.spec.mode.replicas ?? 1)).map { index in
      var task = ClusterTask(
        id: TaskID("\(service.id)-\(index + 1)"), serviceID: stored.id, serviceName: stored.spec.name, slot: index + 1,
        revision: stored.revision, spec: stored.spec.task)
      task.meta = stored.meta
      return task
    }
  }

  static func connected<Result: Sendable>(_ body: (ContainerIndex) async throws -> Result) async throws -> Result {
    let options = ClientSettings()
    return try await options.withClient { try await body(try await ContainerIndex($0, options)) }
  }

  /// Finds a container by its name, by its service's name if there is one replica, by the name that Compose 1 gave it,
  /// or by a prefix of its id.
  func lookUp(_ text: String) throws(WarrenError) -> ProjectContainer? {
    let name = String(text.trimmingPrefix("/"))
    let tests: [(ProjectContainer) -> Bool] = [
      { $0.name == name || $0.task.swarmName == name }, { $0.task.serviceName == name && $0.task.run == nil },
      { "\($0.task.serviceName)_\($0.task.slot)" == name && $0.task.run == nil },
      { !name.isEmpty && $0.task.id.rawValue.hasPrefix(name) },
      { !name.isEmpty && earlierIDs(of: $0).contains { $0.rawValue.hasPrefix(name) } },
    ]
    guard let found = tests.map({ containers.filter($0) }).first(where: { !$0.isEmpty }) else { return nil }
    // Several matches are not ambiguous if they are the same replica, which has two tasks during an update.
    if Set(found.map { "\($0.task.serviceID) \($0.name)" }).count == 1 {
      return found.first { $0.state == .running } ?? found.first
    }
    let ids = found.prefix(3).map(\.task.id.rawValue).joined(separator: ", ")
    throw WarrenError(.invalidArgument, "\(text.quoted) means \(found.count) containers; use an id, such as \(ids)")
  }

  /// The ids of the tasks whose files the container has inherited, oldest first. To the user they are one container.
  func earlierIDs(of container: ProjectContainer) -> [TaskID] {
    guard let first = container.task.inheritsFilesOf else { return [] }
    let later = tasks.filter { $0.inheritsFilesOf == first && $0.id != container.task.id }
    return [first] + later.sorted(on: \.meta.createdAt).map(\.id)
  }

  /// Finds a container, and throws if it is only the placeholder of a service that has never started.
  func find(_ text: String) throws(WarrenError) -> ProjectContainer {
    let container = try findEvenIfUnstarted(text)
    guard container.task.run == nil, service(of: container)?.wasNeverStarted == true else { return container }
    throw WarrenError(
      .failedPrecondition, "container \(container.name) has not run yet; run 'warren docker start \(container.name)'")
  }

  func findEvenIfUnstarted(_ text: String) throws(WarrenError) -> ProjectContainer {
    if let container = try lookUp(text) { return container }
    throw WarrenError(.notFound, "No such container: \(text); see 'warren docker ps -a'")
  }

  /// Removes an exited `run --rm` container that has this name. Throws if any other container has the name.
  func freeName(_ name: String) async throws {
    let isAlive = containers.contains { $0.name == name && $0.state != .exited }
    if !isAlive, let service = services.first(where: { $0.spec.name == name && $0.isRemovedOnExit }) {
      return try await removeAfterExit([service])
    }
    try requireFree(name)
  }

  func requireFree(_ name: String) throws(WarrenError) {
    guard containers.contains(where: { $0.name == name }) else { return }
    throw WarrenError(
      .alreadyExists, "the container name \(name.quoted) is in use; run 'warren docker rm \(name)' first")
  }

  func service(of container: ProjectContainer) -> Warren_V1_Service? {
    services.first { $0.id == container.task.serviceID.rawValue }
  }

  func isAway(_ container: ProjectContainer) -> Bool {
    container.state != .exited && nodes.contains { $0.id == container.task.nodeID && $0.state == .down }
  }

  /// Returns the containers' services. Warren acts on whole services, so this throws unless all replicas are named.
  func services(of named: [ProjectContainer]) throws(WarrenError) -> [Warren_V1_Service] {
    let ids = Set(named.filter { $0.task.run == nil }.map(\.task.serviceID.rawValue))
    let names = Set(named.map(\.name))
    let others = containers.filter { $0.task.run == nil && ids.contains($0.task.serviceID.rawValue) }
    if let other = others.first(where: { !names.contains($0.name) }) {
      throw WarrenError(
        .failedPrecondition,
        "this acts on all replicas of service \(other.task.serviceName); nothing was changed; name \(other.name) too")
    }
    return services.filter { ids.contains($0.id) }
  }

  /// Stops the one-off runs among these containers, and waits until they have ended.
  /// - Parameter removing: kills them, as `docker rm --force` does, and removes them.
  func endRuns(
    among named: [ProjectContainer], removing: Bool = false, seconds: Int32? = nil, signal: String = ""
  ) async throws {
    let runs = named.map(\.task).filter { $0.run != nil }
    if runs.isEmpty { return }
    var request = Warren_V1_EndRunRequest()
    request.remove = removing
    request.control.kill = removing
    request.control.signal = signal
    if let seconds { request.control.grace = StopTimeout.grace(seconds: seconds).wire }
    for run in runs {
      request.task = run.id.rawValue
      _ = try await client.call { [request] in try await $0.endRun(request, options: options.callOptions) }
    }
    for run in runs {
      _ = try await RunWatch(client: client, options: options, first: run.wire).wait(until: .complete)
    }
  }

  /// Removes these containers, and the services that exist only for them.
  func remove(_ named: [ProjectContainer], withAnonymousVolumes: Bool = false) async throws {
    let ofRuns = services.filter { service in
      service.spec.labels[ServiceSpec.oneOffLabel] != nil && named.contains { $0.task.serviceID.rawValue == service.id }
    }
    let leaving = (try services(of: named) + ofRuns).distinct(by: \.id)
    try await endRuns(among: named, removing: true)
    try await removeAfterExit(leaving)
    try await project.delete(leaving.filter { !$0.isRemovedOnExit }, withAnonymousVolumes: withAnonymousVolumes, client)
  }

  /// Deletes each of `services` that `run --rm` created, along with its anonymous volumes.
  func removeAfterExit(_ services: [Warren_V1_Service]) async throws {
    for service in services where service.isRemovedOnExit {
      do { try await project.delete([service], withAnonymousVolumes: true, client) } catch {
        // The leader may have deleted the service already.
        if ErrorKind(error) != .notFound { throw error }
      }
    }
  }

  func requireNoRun(among named: [ProjectContainer]) throws(WarrenError) {
    guard let run = named.first(where: { $0.task.run != nil }) else { return }
    throw WarrenError(.failedPrecondition, "\(run.name) is a one-off command, which starts only once; run a new one")
  }
}

extension Warren_V1_Service {
  /// Whether only `compose run` has stored the service. Docker has no container for it.
  var isOnlyForRuns: Bool { wasNeverStarted && spec.labels[ServiceSpec.undeployedLabel] != nil }
  fileprivate var isRemovedOnExit: Bool { (try? ServiceSpec(wire: spec))?.isRemovedOnExit == true }
}
