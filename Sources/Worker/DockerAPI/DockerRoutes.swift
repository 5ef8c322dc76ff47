package import ClusterModel
import DockerObjects
import Foundation

/// The read-only part of the Docker Engine API: https://docs.docker.com/reference/api/engine/version/v1.44/
///
/// This type does no I/O. Every API version gets the same answers, so no version is refused.
package struct DockerRoutes: Sendable {
  enum Answer {
    case ping
    case json(Any)
    case events(Filters)
    case logs(TaskID, LogRequest)
    case statistics(StatisticsRequest)
    case failure(status: Int, message: String)
  }

  static let apiVersion = "1.44"

  let cluster: ClusterID
  let node: NodeID
  let version: String

  package init(cluster: ClusterID, node: NodeID, version: String) {
    (self.cluster, self.node, self.version) = (cluster, node, version)
  }

  /// - Parameter documents: nil until the node has received a catalog from a manager.
  func answer(method: String, path: String, query: [String: String], documents: DockerDocuments?) -> Answer {
    guard method == "GET" || method == "HEAD" else {
      return .failure(status: 403, message: "Warren's Docker API is read-only; make changes with the warren command")
    }
    var parts = path.split(separator: "/").map { $0.removingPercentEncoding ?? String($0) }
    if parts.first?.wholeMatch(of: /v[0-9.]+/) != nil { parts.removeFirst() }
    if parts == ["_ping"] { return .ping }
    // Fail rather than return an empty list: a proxy keeps its routes after an error, but an empty list erases them.
    guard let documents else {
      return .failure(status: 503, message: "this node has not heard from a manager yet; try again")
    }
    do throws(Filters.Invalid) {
      return try answer(parts, try Filters(json: query["filters"]), query, documents)
    } catch { return .failure(status: 400, message: error.message) }
  }

  private func answer(_ parts: [String], _ filters: Filters, _ query: [String: String], _ documents: DockerDocuments)
    throws(Filters.Invalid) -> Answer
  {
    let catalog = documents.catalog
    func list(_ documents: [DockerDocument]) throws(Filters.Invalid) -> Answer {
      .json(try filters.apply(to: documents).map { $0.body() })
    }
    func one(_ noun: String, among documents: [DockerDocument]) -> Answer {
      documents.find(parts[1]).map { .json($0.body()) }
        ?? .failure(status: 404, message: "no such \(noun): \(parts[1].prefix(200))")
    }
    switch (parts.first, parts.count) {
    case ("version", 1): return .json(versionDocument(catalog))
    case ("info", 1): return .json(info(documents))
    case ("events", 1) where query["until"]?.isEmpty == false:
      return .failure(status: 400, message: "Warren's Docker API keeps no past events; use: warren events --since")
    case ("events", 1): return .events(filters)
    case ("services", 1): return try list(documents.services)
    case ("services", 2): return one("service", among: documents.services)
    case ("tasks", 1): return try list(documents.tasks)
    case ("tasks", 2): return one("task", among: documents.tasks)
    case ("networks", 1): return try list(documents.networks)
    case ("networks", 2): return one("network", among: documents.networks)
    case ("nodes", 1): return try list(catalog.nodes.map(documents.document))
    case ("nodes", 2):
      // Answer for removed nodes too: Traefik requests each task's node, and drops the service if that fails.
      if let node = catalog.node(NodeID(parts[1])) { return .json(documents.document(node).body()) }
      return one("node", among: (catalog.nodes + documents.removedNodes).map(documents.document))
    case ("containers", 2) where parts[1] == "json":
      // For a proxy, an unhealthy container does not count as running.
      let showsAll =
        query.flag("all") == true || filters.has("status") || filters.asks("health", for: ["unhealthy", "starting"])
      // A collector polls with the last container that it has seen. If that one is gone, it gets all.
      let (since, others) = filters.taking("since")
      let earlier = since.compactMap { task(named: $0, in: documents) }
      return .json(try others.apply(to: documents.containers(showsAll: showsAll, since: earlier)).map { $0.body() })
    case ("containers", 3) where parts[2] == "json":
      return container(parts[1], in: documents) { .json(documents.inspection(of: $0).body()) }
    case ("containers", 3) where parts[2] == "logs":
      let request = try LogRequest(query)
      return container(parts[1], in: documents) { .logs($0.id, request) }
    case ("containers", 3) where parts[2] == "stats":
      return container(parts[1], in: documents) { .statistics(StatisticsRequest(query, for: $0, in: documents)) }
    case ("images", 3...) where parts.last == "json":
      let name = parts.dropFirst().dropLast().joined(separator: "/")
      return documents.image(name).map { .json($0) }
        ?? .failure(status: 404, message: "no such image: \(name.prefix(200))")
    default:
      return .failure(
        status: 403,
        message:
          "Warren's Docker API shows only services, tasks, nodes, networks, containers and events; use the warren command"
      )
    }
  }

  private func container(_ name: String, in documents: DockerDocuments, _ answer: (ClusterTask) -> Answer) -> Answer {
    task(named: name, in: documents).map(answer)
      ?? .failure(status: 404, message: "no such container: \(name.prefix(200))")
  }

  /// Finds a task by id, name or host name. Programs look themselves up by host name, which in Docker is the short id.
  private func task(named name: String, in documents: DockerDocuments) -> ClusterTask? {
    let catalog = documents.catalog
    let id = TaskID(String(name.split(separator: ".").last ?? ""))
    if let task = catalog.task(id), name == id.rawValue || name == task.swarmName { return task }
    // Tasks can share a host name. Programs look themselves up at startup, so prefer the newest task on this node.
    let live = catalog.tasks(withHostname: name).filter { !$0.status.state.isTerminal }
    let local = live.filter { $0.nodeID == node }
    // The other names need a search of the whole catalog, so they come last.
    let found = [local, live].first { !$0.isEmpty } ?? documents.tasks(matching: name)
    // A task's usual host name is also its Compose name. During an update, a monitor means the one that runs.
    let running = documents.isForMonitor ? found.filter(documents.isRunning) : []
    return (running.isEmpty ? found : running).max { ($0.meta.createdAt, $0.id) < ($1.meta.createdAt, $1.id) }
  }

  private func versionDocument(_ catalog: Catalog) -> [String: Any] {
    let engine: [String: Any] = [
      "Version": version, "ApiVersion": Self.apiVersion, "MinAPIVersion": "1.12", "Os": "linux",
      "Arch": catalog.node(node)?.description.architecture ?? "",
    ]
    return engine.merging([
      "Platform": ["Name": "Warren"], "Components": [["Name": "Engine", "Version": version, "Details": engine]],
    ]) { $1 }
  }

  private func info(_ documents: DockerDocuments) -> [String: Any] {
    let catalog = documents.catalog
    let own = catalog.node(node)
    let running = catalog.tasks.count(where: documents.isListed)
    let all = documents.isForMonitor ? documents.containerTasks.count : running
    return [
      "ID": cluster.rawValue, "Name": own?.description.hostname ?? node.rawValue, "ServerVersion": version,
      "OperatingSystem": "Warren",
      "OSType": "linux", "Architecture": own?.description.architecture ?? "", "Containers": all,
      "ContainersRunning": running, "ContainersPaused": 0, "ContainersStopped": all - running,
      "NCPU": (own?.description.resources.nanoCPUs ?? 0) / 1_000_000_000,
      "MemTotal": own?.description.resources.memoryBytes ?? 0, "Swarm": documents.swarm(on: node, in: cluster),
    ]
  }
}

extension [String: String] {
  /// A query parameter that is true or false; nil if it is absent.
  func flag(_ key: String) -> Bool? { self[key].map { !["", "0", "no", "false"].contains($0.lowercased()) } }
}
