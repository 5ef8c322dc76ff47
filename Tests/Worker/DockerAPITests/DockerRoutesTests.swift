import ClusterModel
import Foundation
import Testing

@testable import DockerAPI
@testable import DockerObjects

/// What Traefik, Prometheus and the Docker CLI rely on.
@Suite struct DockerRoutesTests {
  private var node = ClusterNode(id: "n1", roles: [.worker], description: NodeDescription(hostname: "edge"))
  private var service: ClusterService
  private var task: ClusterTask
  private var isForMonitor = false
  private static let hidden = "HIDDEN"

  init() {
    var spec = ServiceSpec(name: "shop_web", task: TaskSpec(container: ContainerSpec(image: "web:1")))
    spec.labels = ["traefik.enable": "true", ServiceSpec.stackLabel: "shop"]
    spec.task.networks = [NetworkAttachment(name: "Proxy", aliases: [Self.hidden])]
    spec.task.ports = [PublishedPort(hostPort: 8088, containerPort: 80)]
    (spec.task.container.env, spec.task.container.args, spec.task.container.entrypoint) = (
      ["A=\(Self.hidden)"], [Self.hidden], [Self.hidden]
    )
    spec.task.container.mounts = [Mount(kind: .bind, source: "/\(Self.hidden)", target: "/\(Self.hidden)")]
    let secret = SecretReference(name: Self.hidden, target: Self.hidden)
    (spec.task.container.secrets, spec.task.container.configs, spec.task.container.secretEnv) = (
      [secret], [secret], [secret]
    )
    spec.task.readiness = HealthCheck(.exec([Self.hidden]))
    service = ClusterService(id: "s1", spec: spec)
    service.virtualIP = IPv4Address("10.72.0.5")
    task = ClusterTask(id: "t1", serviceID: "s1", serviceName: spec.name, slot: 1, revision: 1, spec: spec.task)
    (task.nodeID, task.address, task.status) = (
      "n1", IPv4Address("10.72.1.9"), TaskStatus(state: .running, message: Self.hidden)
    )
    task.status.exposedPorts = ["443/tcp"]
    task.status.health = TaskHealth(state: .healthy, isReady: true, output: Self.hidden)
    (node.state, node.keys, node.apiAddress) = (.ready, [Self.hidden], "192.0.2.1:8080")
  }

  private var catalog: Catalog {
    Catalog([.init(node), .init(ClusterNetwork(id: "w1", name: "proxy")), .init(service), .init(task)])
  }

  private func documents(_ catalog: Catalog) -> DockerDocuments {
    DockerDocuments(catalog: catalog, isForMonitor: isForMonitor, now: .epoch + .seconds(300))
  }

  private func answer(_ path: String, _ query: [String: String] = [:], method: String = "GET", in catalog: Catalog?)
    -> (status: Int, body: Any)
  {
    switch DockerRoutes(cluster: "c", node: "n1", version: "1").answer(
      method: method, path: path, query: query, documents: catalog.map(documents))
    {
    case .json(let body):
      (200, (try? JSONSerialization.jsonObject(with: Data(DockerServer.json(body).utf8))) ?? "no JSON")
    case .failure(let status, let message): (status, message)
    case .ping, .events, .logs, .statistics: (200, "")
    }
  }

  /// The value at a dotted path in the answer, such as `0.Spec.Name`.
  private func value(_ path: String, _ keys: String, _ query: [String: String] = [:]) -> String? {
    let found = keys.split(separator: ".").reduce(answer(path, query, in: catalog).body as Any?) { value, key in
      Int(key).flatMap { (value as? [Any])?.dropFirst($0).first } ?? (value as? [String: Any])?[String(key)]
    }
    return found.map { "\($0)" }
  }

  private static let fields = [
    ("/version", "ApiVersion", "1.44"), ("/info", "Swarm.NodeID", "n1"), ("/v1.24/networks", "1.Id", "w1"),
    ("/networks/proxy", "Scope", "swarm"),
    ("/nodes", "0.Status.Addr", "192.0.2.1"), ("/nodes/n1", "Description.Hostname", "edge"),
    ("/v1.54/services", "0.Spec.TaskTemplate.ContainerSpec.Image", "web:1"),
    ("/services", "0.ServiceStatus.RunningTasks", "1"),
    ("/services/shop_web", "Endpoint.VirtualIPs.0.Addr", "10.72.0.5/32"),
    ("/services/s1", "Spec.EndpointSpec.Mode", "vip"),
    ("/tasks", "0.Status.State", "running"), ("/tasks", "0.NetworksAttachments.0.Network.ID", "w1"),
    ("/tasks/t1", "NetworksAttachments.0.Addresses.0", "10.72.1.9/32"),
    ("/containers/json", "0.Names.0", "/shop_web.1.t1"),
    ("/containers/json", "0.Names.1", "/shop-web-1"), ("/containers/json", "0.Status", "Up 5 minutes (healthy)"),
    ("/containers/shop-web-1/json", "State.Health.Status", "healthy"), ("/images/web:1/json", "RepoTags.0", "web:1"),
    ("/containers/json", "0.Ports.1.PrivatePort", "443"),
    ("/containers/t1/json", "NetworkSettings.Networks.proxy.IPAddress", "10.72.1.9"),
    ("/containers/shop_web.1.t1/json", "NetworkSettings.Ports.80/tcp.0.HostPort", "8088"),
    ("/containers/t1/json", "State.FinishedAt", "0001-01-01T00:00:00Z"),
  ]

  @Test(arguments: fields) func `Endpoints return the fields clients read`(path: String, keys: String, expected: String)
  {
    #expect(value(path, keys) == expected)
  }

  @Test func `Redacted values appear in neither the catalog nor a response`() {
    #expect("\(service) \(task) \(node)".contains(Self.hidden) && !"\(catalog.records)".contains(Self.hidden))
    for (path, _, _) in Self.fields { #expect(!"\(answer(path, in: catalog).body)".contains(Self.hidden)) }
  }

  @Test(arguments: [
    (#"{"label": {"traefik.enable=true": true, "com.docker.stack.namespace": true}}"#, true),
    (#"{"label": ["traefik.enable=false"]}"#, false),
    (#"{"service": {"s1": true, "s2": true}, "desired-state": {"running": true}}"#, true),
    (#"{"node": ["n2"]}"#, false),
  ]) func `Tasks are filtered by label, service, state and node`(filters: String, isSelected: Bool) {
    #expect((value("/tasks", "0.ID", ["filters": filters]) != nil) == isSelected)
  }

  @Test func `An unsupported Docker request is refused with a reason`() {
    for path in ["/secrets", "/configs", "/containers/t1/top", "/images/json", "/"] {
      #expect(answer(path, in: catalog).status == 403)
    }
    #expect(
      answer("/services/create", method: "POST", in: catalog).body as? String
        == "Warren's Docker API is read-only; make changes with the warren command")
    #expect(answer("/services/other", in: catalog).status == 404)
    for filters in ["[", #"{"colour": ["red"]}"#, #"{"id": 1}"#] {
      #expect(answer("/tasks", ["filters": filters], in: catalog).status == 400)
    }
  }

  @Test func `The Docker API answers 503 rather than an empty list until it has the cluster state`() {
    #expect(answer("/services", in: nil).status == 503 && answer("/_ping", method: "HEAD", in: nil).status == 200)
    #expect(answer("/nodes/n1", in: Catalog([.init(task)])).status == 200, "a task still names it")
  }

  @Test(arguments: ["standby", "stopping", "down"]) mutating func `An out-of-service task is not shown as running`(
    reason: String
  ) {
    let before = DockerDocuments(catalog: catalog)
    (task.status.isStandby, task.desiredState) = (reason == "standby", reason == "stopping" ? .shutdown : .running)
    node.state = reason == "down" ? .down : .ready
    #expect(value("/tasks", "0.Status.State") != "running" && value("/tasks", "0.NetworksAttachments.0") == nil)
    #expect(value("/containers/json", "0") == nil && value("/containers/json", "0.Id", ["all": "1"]) == "t1")
    let after = DockerDocuments(catalog: catalog)
    #expect(
      (after.events(since: before) + before.events(since: after)).map {
        $0.body()["Action"] as? String
      } == ["die", "start", "health_status: healthy"])
  }

  @Test func `The filter since lists only newer containers`() {
    #expect(value("/containers/json", "0.Id", ["filters": #"{"since": ["t1"]}"#]) == nil)
    #expect(value("/containers/json", "0.Id", ["filters": #"{"since": ["gone"]}"#]) == "t1")
  }

  @Test func `A replaced task is no container`() {
    var old = task
    old.id = "t0"
    old.desiredState = .shutdown
    old.status.state = .shutdown
    let documents = documents(Catalog(Array(catalog.records.values) + [.init(old)]))
    #expect(documents.containers(showsAll: true).map(\.id) == ["t1"] && documents.tasks.count == 2)
  }

  @Test mutating func `A shared or absent network is described as Docker does`() {
    var owner = task
    owner.id = "t0"
    owner.serviceName = "shop_vpn"
    task.spec.network = .none
    #expect(value("/containers/json", "0.NetworkSettings.Networks.none.IPAddress") == "")
    task.spec.networkOf = "shop_vpn"
    let body = answer("/containers/t1/json", in: Catalog(Array(catalog.records.values) + [.init(owner)])).body
    #expect(((body as? [String: Any])?["HostConfig"] as? [String: Any])?["NetworkMode"] as? String == "container:t0")
    #expect(value("/containers/json", "0.NetworkSettings.Networks.none") == nil)
  }

  @Test mutating func `An ended container keeps the time of its start`() {
    task.status = TaskStatus(state: .failed, since: .epoch + .seconds(61))
    task.status.startedAt = .epoch + .seconds(1)
    task.status.lastExit = ExitStatus(code: 1, reason: "", at: .epoch + .seconds(60))
    #expect(value("/containers/t1/json", "State.StartedAt") == "1970-01-01T00:00:01.000000000Z")
    #expect(value("/containers/t1/json", "State.FinishedAt") == "1970-01-01T00:01:00.000000000Z")
  }

  @Test mutating func `A label change produces one event and shows on running containers`() {
    let before = DockerDocuments(catalog: catalog)
    service.spec.labels["rule"] = "new"
    #expect(
      DockerDocuments(catalog: catalog).events(since: before).count == 1
        && before.events(since: before).isEmpty)
    #expect(value("/containers/t1/json", "Config.Labels.rule") == "new")
    #expect(before.labels(of: task)["com.docker.compose.service"] == "web")
  }

  @Test func `A restart, a short run and a removal each produce events`() {
    func actions(from old: ClusterTask?, to new: ClusterTask?) -> [String?] {
      let states = [old, new].map { task in
        DockerDocuments(catalog: Catalog([.init(node)] + (task.map { [.task($0)] } ?? [])), isForMonitor: true)
      }
      return states[1].events(since: states[0]).map { $0.body()["Action"] as? String }
    }
    var task = task
    task.status.health = nil
    var restarted = task
    restarted.status.attempt += 1
    var ended = task
    ended.status.state = .shutdown
    ended.status.lastExit = ExitStatus(code: 0, reason: "", at: .epoch)
    #expect(actions(from: task, to: restarted) == ["die", "start"])
    #expect(actions(from: task, to: ended) == ["die"])
    #expect(actions(from: nil, to: ended) == ["start", "die"])
    #expect(actions(from: ended, to: ended).isEmpty)
    #expect(actions(from: ended, to: nil) == ["destroy"])
    #expect(actions(from: task, to: nil) == ["die", "destroy"])
  }

  @Test func `The event filter that caddy-docker-proxy sends matches Warren's events`() throws {
    let filters = try Filters(json: #"{"scope": ["swarm", "local"], "type": ["service", "container", "config"]}"#)
    let events = DockerDocuments(catalog: catalog).events(since: DockerDocuments(catalog: Catalog()))
    #expect(events.filter(filters.matches).count == 2)
  }

  @Test(arguments: ["", "proxy.example.com"])
  mutating func `A starting container can be inspected by host name to find its networks`(hostname: String) {
    task.spec.container.hostname = hostname
    task.status.state = .starting
    let path = "/containers/\(task.hostname(on: "n1"))/json"
    #expect(value(path, "NetworkSettings.Networks.proxy.NetworkID") == "w1")
    #expect(value(path, "NetworkSettings.Networks.proxy.IPAddress") == "")
    var twin = task
    twin.id = "t2"
    twin.nodeID = "n2"
    var both = Catalog([.init(task), .init(twin)])
    #expect((answer(path, in: both).body as? [String: Any])?["Id"] as? String == "t1")
    _ = both.apply(Changes(updated: []), isComplete: true)
    #expect(answer(path, in: both).status == 404)
  }

  @Test mutating func `A container_name applies to a service's task but not to a one-off run`() {
    service.spec.labels[ServiceSpec.containerNameLabel] = "front"
    #expect(value("/containers/json", "0.Names.0") == "/front")
    for name in ["front", "t1", "shop_web.1.t1"] { #expect(value("/containers/\(name)/json", "Name") == "/front") }
    task.run = TaskRun()
    #expect(answer("/containers/front/json", in: catalog).status == 404)
  }

  @Test mutating func `A proxy is told of an unhealthy container, but not that it runs`() {
    let before = documents(catalog)
    task.status.health = TaskHealth(state: .unhealthy, isReady: false)
    #expect(value("/containers/json", "0") == nil && value("/containers/t1/json", "State.Status") == "created")
    #expect(
      value("/containers/json", "0.Status", ["filters": #"{"health": ["unhealthy"]}"#]) == "Up 5 minutes (unhealthy)")
    #expect(
      documents(catalog).events(since: before).map { $0.body()["Action"] as? String } == [
        "die", "health_status: unhealthy",
      ])
  }

  @Test(arguments: [TaskHealth.State.starting, .unhealthy])
  mutating func `A container that serves has no health that would make a proxy drop it`(state: TaskHealth.State) {
    task.status.health = TaskHealth(state: state, isReady: true)
    #expect(
      value("/containers/t1/json", "State.Status") == "running" && value("/containers/t1/json", "State.Health") == nil)
  }

  @Test mutating func `A monitor gets a hexadecimal id and Compose's name, and may use the earlier ones`() throws {
    isForMonitor = true
    let id = try #require(value("/containers/json", "0.Id"))
    #expect(id.wholeMatch(of: /[0-9a-f]{64}/) != nil)
    for name in [id, String(id.prefix(12)), "shop-web-1", "t1", "shop_web.1.t1"] {
      #expect(value("/containers/\(name)/json", "Name") == "/shop-web-1")
    }
    #expect(value("/containers/json", "0.Id", ["filters": #"{"id": ["t1"], "name": ["shop_web"]}"#]) == id)
    for (pattern, isFound) in [("^/shop-web-1$", true), ("^/?shop-web", true), ("^web", false), ("shop-web$", false)] {
      let found = value("/containers/json", "0.Id", ["filters": #"{"id": ["t1"], "name": ["\#(pattern)"]}"#])
      #expect((found == id) == isFound, "\(pattern)")
    }
    let image = try #require(value("/containers/t1/json", "Image"))
    #expect(value("/images/\(image.dropFirst("sha256:".count))/json", "RepoTags.0") == "web:1")
  }

  @Test(arguments: [false, true]) mutating func `A container between two attempts is restarting`(isForMonitor: Bool) {
    self.isForMonitor = isForMonitor
    task.status = TaskStatus(state: .waiting, attempt: 3)
    task.status.lastExit = ExitStatus(code: 1, reason: Self.hidden, at: .epoch + .seconds(298))
    #expect(value("/containers/json", "0.Status", ["all": "1"]) == "Restarting (1) 2 seconds ago")
    #expect(value("/containers/json", "0.State") == (isForMonitor ? "restarting" : nil))
    #expect(value("/containers/t1/json", "RestartCount") == "3" && !"\(catalog.records)".contains(Self.hidden))
  }

  @Test mutating func `CPU time gives the right figure with and without the number of cores`() throws {
    node.description.resources.nanoCPUs = 4_000_000_000
    var (earlier, later) = (ResourceUsage(), ResourceUsage())
    (earlier.at, later.at, later.cpuSeconds) = (.epoch + .seconds(10), .epoch + .seconds(12), 2)
    let document = StatisticsRequest([:], for: task, in: documents(catalog)).document(later, after: earlier)
    let (now, before) = (document["cpu_stats"] as? [String: Any], document["precpu_stats"] as? [String: Any])
    let system =
      try #require(now?["system_cpu_usage"] as? UInt64) - (try #require(before?["system_cpu_usage"] as? UInt64))
    #expect(system == 8_000_000_000 && now?["online_cpus"] as? Int64 == 4)
  }

  @Test(arguments: ["t1", "shop_web.1.t1"]) func `Inspect time does not grow with the number of tasks`(name: String) {
    // The fastest of many runs does not depend on the machine's load.
    func cost(in catalog: Catalog) -> Duration {
      (0..<50).map { _ in ContinuousClock().measure { _ = answer("/containers/\(name)/json", in: catalog) } }.min()!
    }
    let others = (2...20_000).map { number in
      var other = task
      other.id = TaskID("t\(number)")
      other.slot = number
      return CatalogRecord(other)
    }
    let large = Catalog(Array(catalog.records.values) + others)
    #expect(cost(in: large) < cost(in: catalog) * 5)
  }
}
