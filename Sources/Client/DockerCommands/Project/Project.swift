import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Foundation
import Manifests
import WarrenAPI
import WarrenProto

/// A Compose project, found by Compose's own rules. A "key" is a service's name in the Compose file.
struct Project: Sendable {
  let name: String
  /// The outline of the Compose files. If nil, only the name is known, and the project is its deployed services.
  let outline: ComposeOutline?
  let options: ClientSettings
  var waitTimeout: Duration?

  /// The client settings with `--wait-timeout` applied. Used to wait for services, but not for a pull or a build.
  var waitOptions: ClientSettings {
    var options = options
    options.timeout = waitTimeout
    return options
  }

  /// Connects for a command that changes the project, unless that may be another machine's project of the same name.
  func change<Result: Sendable>(isDryRun: Bool = false, _ body: (WarrenClient) async throws -> Result) async throws
    -> Result
  {
    try await options.withClient { client in
      try await client.claim(stack: name, isNamed: outline?.isNamed ?? true, isDryRun: isDryRun, options.callOptions)
      return try await body(client)
    }
  }

  func serviceName(_ key: String) -> String { "\(name)_\(resolved(key))" }
  func key(_ serviceName: String) -> String { String(serviceName.trimmingPrefix("\(name)_")) }
  func entry(_ key: String) -> ComposeOutline.Service? { outline?.services.first { $0.key == key } }

  /// Resolves a service's key or `container_name` to its key.
  private func resolved(_ text: String) -> String {
    (entry(text) ?? outline?.services.first { $0.containerName == text })?.key ?? text
  }

  /// Returns the keys of the named services or, if none is named, of all services whose profile is selected.
  func keys(_ named: [String], withDependencies: Bool = false) throws(WarrenError) -> Set<String> {
    let all = outline?.services ?? []
    let named = named.map(resolved)
    try Self.require(named, among: all.map(\.key))
    let enabled = Set(all.filter(\.isEnabled).map(\.key))
    if named.isEmpty { return enabled }
    return Self.closure(of: named) { withDependencies ? entry($0)?.dependencies.filter(enabled.contains) ?? [] : [] }
  }

  /// Returns `keys`, plus every service that must restart when they do, directly or indirectly.
  func restarting(with keys: [String]) -> [String] {
    let enabled = outline?.services.filter(\.isEnabled) ?? []
    return Self.closure(of: keys.map(resolved)) { key in enabled.filter { $0.restartsWith.contains(key) }.map(\.key) }
      .sorted()
  }

  /// The project with an outline, which has its dependencies. Without files, the deployed services supply it.
  func outlined(_ client: WarrenClient) async throws -> Project {
    if outline != nil { return self }
    let specs = try await deployed([], client).map { try ServiceSpec(wire: $0.spec) }
    let outline = ComposeOutline(name: name, deployed: specs)
    return Project(name: name, outline: outline, options: options, waitTimeout: waitTimeout)
  }

  /// Returns the named services that are deployed, sorted by name.
  /// - Parameter withOrphans: if none is named, also include services that the file lacks or does not select.
  func deployed(_ named: [String] = [], withOrphans: Bool = false, _ client: WarrenClient) async throws
    -> [Warren_V1_Service]
  {
    let all = try await client.allServices(stack: name, options.callOptions)
    return try choose(named, withOrphans: withOrphans, among: all)
  }

  /// Returns the services that `deployed` would, for a caller that has all of the project's services already.
  func choose(_ named: [String], withOrphans: Bool = false, among all: [Warren_V1_Service]) throws
    -> [Warren_V1_Service]
  {
    if named.isEmpty, withOrphans || outline == nil { return all }
    if outline == nil { try Self.require(named, among: all.map { key($0.spec.name) }) }
    let chosen = outline == nil ? Set(named) : try keys(named)
    return all.filter { chosen.contains(key($0.spec.name)) }
  }

  /// Returns the services' containers, sorted by service and replica number.
  func containers(of services: [Warren_V1_Service], withOneOffs: Bool = false, _ client: WarrenClient) async throws
    -> [ProjectContainer]
  {
    let tasks = try await client.allTasks(of: services, currentOnly: false, options.callOptions)
    return containers(of: services, among: try tasks.map { try ClusterTask(wire: $0) }, withOneOffs: withOneOffs)
  }

  func containers(
    of services: [Warren_V1_Service], among tasks: [ClusterTask], withOneOffs: Bool
  ) -> [ProjectContainer] {
    let byService = Dictionary(grouping: tasks, by: \.serviceID.rawValue)
    return services.flatMap { service in
      byService[service.id, default: []]
        .filter { $0.isOneOff ? withOneOffs && !$0.awaitsRemoval : $0.desiredState == .running && !$0.isStep }
        .sorted { ($0.slot, $0.id) < ($1.slot, $1.id) }
        .map {
          ProjectContainer($0, in: self, serviceLabels: service.projectLabels.merging(service.spec.labels) { $1 })
        }
    }
  }

  /// - Parameter index: the replica's number; nil for the first running replica.
  func runningContainer(of key: String, index: Int?, _ client: WarrenClient) async throws -> ProjectContainer {
    let running = try await containers(of: deployed([key], client), client).filter { $0.state == .running }
    if let found = running.first(where: { index == nil || $0.task.slot == index }) { return found }
    let replica = index.map { "replica \($0) of " } ?? ""
    throw WarrenError(.failedPrecondition, "\(replica)service \"\(key)\" is not running; see 'warren compose ps -a'")
  }

  /// Stops, starts or restarts the services, and reports progress on standard error, as Compose does.
  func control(
    _ action: Warren_V1_ControlServicesRequest.Action, _ services: [Warren_V1_Service], grace: Duration? = nil,
    untilHealthy: Bool = false, _ client: WarrenClient
  ) async throws {
    let names = services.filter { !$0.deleting }.map(\.spec.name)
    if names.isEmpty { return }
    try await ServiceControlCall(client: client, options: waitOptions, untilStarted: !untilHealthy)
      .run(action, on: names, grace: grace)
    let result = action == .start ? "started" : action == .restart ? "restarted" : "stopped"
    for name in names { Terminal.note("✓ Service \(result): \(name)") }
  }

  /// - Parameter isDown: whether the stack remembers the services' addresses and images for the next `up`.
  func delete(
    _ services: [Warren_V1_Service], isDown: Bool = false, withAnonymousVolumes: Bool = false, _ client: WarrenClient
  ) async throws {
    // First delete the services that are waiting to start, because deleting their dependencies would start them.
    for service in services.filter(\.waitsToStart) + services.filter({ !$0.waitsToStart }) {
      _ = try await client.delete(service, isDown: isDown, options.callOptions)
    }
    for service in services {
      try await client.waitUntilGone(service, options)
      Terminal.note("✓ Service deleted: \(service.spec.name)")
    }
    guard withAnonymousVolumes else { return }
    let names = services.map(\.spec.name)
    let anonymous = try await client.allVolumes(options.callOptions).volumes.filter {
      names.contains($0.owner.serviceName)
    }
    try await client.finish(anonymous, options.callOptions) { $0.services.isEmpty }
  }

  /// - Parameter isDown: whether the stack keeps its volumes, and is remembered for the next `up`.
  func deleteStack(isDown: Bool, withVolumes: Bool = false, _ client: WarrenClient) async throws {
    let operations: [Warren_V1_Operation]
    do {
      operations = try await client.deleteStacks(
        [name], withVolumes: withVolumes, now: false, isDown: isDown, options.callOptions)
    } catch  where ErrorKind(error) == .notFound { return Terminal.notes(["project \(name) is not deployed"]) }
    for started in operations {
      let operation = try await OperationWait(client: client, timeout: options.convergenceTimeout).wait(for: started)
      // Skip the cleanup report if a later step deletes the volumes: the report would list them as kept.
      if isDown || withVolumes { operation.printCleanup(isText: false) }
      try operation.requireSuccess()
    }
    Terminal.note("✓ Stack deleted: \(name)")
  }

  private static func require(_ named: [String], among keys: [String]) throws(WarrenError) {
    guard let unknown = named.first(where: { !keys.contains($0) }) else { return }
    let known = keys.isEmpty ? "none" : keys.sorted().joined(separator: ", ")
    throw WarrenError(.notFound, "no such service: \(unknown); the project has \(known)")
  }

  private static func closure(of start: [String], next: (String) -> [String]) -> Set<String> {
    var found = Set(start)
    var open = start
    while let key = open.popLast() { open += next(key).filter { found.insert($0).inserted } }
    return found
  }
}

extension Project {
  /// Finds the project for a command that also works without a Compose file.
  init(_ common: ProjectOptions, naming services: [String]) throws {
    self = try ProjectFiles.ifAny(common, naming: services)?.project ?? Project(withoutFiles: common)
  }

  init(withoutFiles common: ProjectOptions) throws {
    let name = common.projectName.isEmpty ? Self.nameInEnvironment : common.projectName
    self.init(name: name, outline: nil, options: try common.settings())
  }

  static var nameInEnvironment: String { ProcessInfo.processInfo.environment["COMPOSE_PROJECT_NAME"] ?? "" }
}
