import ClientKit
import ClusterModel
import Deploying
import Foundation
import Manifests
import OCI
import ProgramSupport
import WarrenAPI
import WarrenProto

/// Plans the move of stacks from Swarm, and finds what cannot be carried over. Planning changes nothing.
struct SwarmPlanner {
  private let state: SwarmState
  private let site: TakeoverSite
  /// Warren's volumes, without those that an interrupted takeover has created.
  private let own: [Warren_V1_Volume]
  /// The secrets and configs that an interrupted takeover has created.
  var copiedSecrets: [String] = []
  private var plan = SwarmPlan()
  private var findings = TakeoverFindings()
  /// Warren's nodes, with the labels that they will have.
  private var nodes: [ClusterNode]

  init(_ state: SwarmState, at site: TakeoverSite, own: [Warren_V1_Volume]) {
    self.state = state
    self.site = site
    self.own = own
    nodes = site.nodes
  }

  static func advice(toLoad image: String, from node: NodeID) -> String {
    "copy it with 'ssh \(node) sudo docker save \(image.shellWord) | warren image load - --node \(node)'"
  }

  mutating func plan(_ sources: [ProjectSource]) async throws -> TakeoverPlan {
    plan.services = state.services.filter { $0.stack.map(sources.map(\.stack).contains) == true }
    try await addNodes()
    checkNeighbours(of: sources)
    var projects = sources.map { project(of: $0) }
    var data = SwarmData(state, own: own)
    try await data.plan(&projects, &plan)
    for (index, service) in plan.services.enumerated() where service.tasks.isEmpty {
      if let homes = data.homes[service.name], homes.count == 1 { plan.services[index].home = homes.first?.rawValue }
    }
    let inventory = await ImageInventory(of: site.nodes, site.client)
    for project in projects {
      try await addSecrets(of: project.project.documents)
      for declared in project.project.documents.services {
        let allowed = place(declared.spec, beside: data.homes[declared.spec.name] ?? [])
        warn(of: data.readPaths[declared.spec.name] ?? [], readBy: declared.spec.name, on: allowed)
        try await addImage(of: declared, on: allowed, inventory)
        addPorts(of: declared.spec)
      }
    }
    let used = Set(plan.services.flatMap(state.networks(of:)))
    let networks = state.networks.values.indexed { $0["Name"].text }.filter { used.contains($0.key) }
    var result = TakeoverPlan(projects, in: DockerServer(networks: networks), own: own)
    result.swarm = plan
    result.findings.add(findings)
    result.findings.add(data.findings)
    return result
  }

  /// Every node of Swarm is needed, because any of them may have a volume, and each holds the published ports.
  private mutating func addNodes() async throws {
    for found in state.nodes {
      let name = found["Description"]["Hostname"].text
      guard let member = state.swarm.members.first(where: { $0.swarmID == found["ID"].text }),
        found["Status"]["State"].text == "ready", let index = nodes.firstIndex(where: { $0.id == member.node.id })
      else {
        findings.obstacles.append(
          "Swarm's node \(name) is out of reach; \(Swarm.advice(toReach: "it")); "
            + "add it with 'warren node add', or if it is gone for good, run 'docker node rm \(name)'")
        continue
      }
      let id = member.node.id
      let labels = found["Spec"]["Labels"].entries.filter { nodes[index].labels[$0.key] == nil }
      plan.labels[id] = Dictionary(labels.map { ($0.key, $0.value.text) }) { $1 }
      nodes[index].labels.merge(plan.labels[id] ?? [:]) { $1 }
      if found["Spec"]["Availability"].text != "active", member.node.isWorker, member.node.availability == .active {
        findings.warnings.append(
          "Swarm starts no task on \(id), but Warren does, unless you run 'warren node drain \(id)'")
      }
      if DockerServer(info: member.info).shiftsOwners {
        findings.obstacles.append(
          "Docker on \(id) shifts the owners of files; move the volumes with 'warren volume import'")
      }
      if try await member.docker.machine.script("command -v rsync || true", to: "look for rsync").isEmpty {
        findings.obstacles.append("node \(id) needs the program rsync; install it")
      }
      let access = await RegistryAccess(info: member.info, images: plan.services.map { $0.container["Image"].text })
      plan.registries[id] = access
      findings.warnings += access.advice.map { "node \(id): \($0)" }
    }
  }

  /// Reports what stays in Docker, and would lose a network or a volume that it shares with the stacks, or keep a port.
  private mutating func checkNeighbours(of sources: [ProjectSource]) {
    let moving = Set(plan.services.flatMap(state.resources(of:)))
    let ports = Set(
      sources.flatMap(\.request.documents.services).flatMap(\.spec.task.ports).map { "\($0.hostPort)/\($0.transport)" })
    let others = state.services.filter { other in !plan.services.contains { $0.id == other.id } }
    var stacks: Set<String> = []
    for other in others {
      if let port = other.ports.first(where: ports.contains) {
        findings.obstacles.append(
          "Swarm's \(other.name) publishes port \(port) too; move it as well, or change the port")
      }
      guard other.isActive, let shared = state.resources(of: other).intersection(moving).min() else { continue }
      guard let stack = other.stack else {
        findings.obstacles.append(
          "Swarm's \(other.name) uses \(shared) too, and is in no stack; put it into one, or remove it")
        continue
      }
      guard stacks.insert(stack).inserted else { continue }
      findings.obstacles.append(
        "stack \(stack) uses \(shared) too, so it has to move as well; add '--swarm \(stack) -c FILE'")
    }
    for (node, containers) in state.containers.sorted(on: \.key) {
      for container in containers where container.isActive && container.swarmService == nil {
        let used =
          container.networks.map { "network \($0)" } + container.mounts.compactMap(\.volume).map { "volume \($0)" }
        guard let shared = used.first(where: moving.contains) else { continue }
        findings.obstacles.append(
          "the container \(container.name) on \(node) uses \(shared) too; make it a service of a stack, or "
            + DockerClient.adviceToStop(container.name))
      }
    }
  }

  private mutating func project(of source: ProjectSource) -> ProjectPlan {
    var source = source
    let running = plan.services.filter { $0.stack == source.stack }
    for (index, spec) in source.request.documents.services.map(\.spec).enumerated() {
      guard let replicas = spec.mode.replicas, let actual = running.first(where: { $0.name == spec.name }),
        !actual.isJob, actual.isActive, actual.wantedCount > 0, actual.wantedCount != replicas
      else { continue }
      source.request.documents.services[index].spec.mode = .replicated(replicas: actual.wantedCount)
      findings.warnings.append(
        "\(spec.name) keeps its \(actual.wantedCount) replicas until the next deploy sets \(replicas)")
    }
    var project = ProjectPlan(ofSwarm: source)
    let documents = source.request.documents
    for declared in documents.services {
      let name = declared.spec.name
      let actual = running.first { $0.name == name }
      if actual?.isActive != true, declared.spec.schedule == nil, declared.spec.mode.replicas != 0 {
        project.stoppedServices.insert(name)
      }
      guard let actual else {
        findings.warnings.append("Swarm has no service \(name)")
        continue
      }
      if actual.isActive, actual.runningCount < actual.wantedCount { project.failingServices[name] = .unhealthy }
      let networks = state.networks(of: actual)
      findings.add(
        SwarmComparison(declared: declared, actual: actual, networks: networks, localNode: site.nodes.localNode)
          .findings)
    }
    for service in running { check(service, isDeclared: documents.services.contains { $0.spec.name == service.name }) }
    findings.warnings += documents.differencesFromSwarm
    return project
  }

  private mutating func check(_ service: SwarmService, isDeclared: Bool) {
    let name = service.name
    if service.spec.isChangedByTakeover {
      findings.obstacles.append(
        "an earlier takeover has stopped Swarm's \(name); go back with 'warren takeover --undo --swarm "
          + "\(service.stack ?? "")' first, or go on with 'warren stack deploy'")
    } else if service.isJob, service.isActive {
      findings.obstacles.append("Swarm is running the job \(name); wait for it to end")
    } else if service.isUpdating {
      findings.obstacles.append("Swarm has not finished the update of \(name); wait for it, or roll it back")
    } else if !isDeclared, service.isActive {
      findings.obstacles.append(
        "Swarm's \(name) is not a service in the files; add it to them, or remove it from Swarm")
    } else if !isDeclared {
      findings.warnings.append("Swarm's \(name) is not a service in the files, so it stays there with its data")
    }
  }

  /// Evaluates the service's constraints for the dry run, since the nodes get their labels and the data only later.
  /// - Parameter homes: the nodes that have the service's data.
  /// - Returns: the nodes on which it may run.
  private mutating func place(_ spec: ServiceSpec, beside homes: Set<NodeID>) -> [NodeID] {
    let placement = spec.task.placement
    let workers = nodes.filter(\.isWorker)
    let allowed = workers.filter { placement.brokenConstraint(on: $0) == nil }.map(\.id)
    let usable = allowed.filter { homes.isEmpty || homes.contains($0) }
    plan.constraints[spec.name] = workers.map(\.id).filter { !usable.contains($0) }.map { "node.id!=\($0)" }
    findings.warnings += spec.warnings(among: nodes)
    let stated = placement.constraints.joined(separator: ", ")
    let used = Set(state.service(spec.name)?.tasks.map(\.nodeID) ?? [])
    if let node = homes.subtracting(allowed).min() {
      findings.obstacles.append(
        "\(spec.name) has data on \(node), which in Warren is no worker that meets: \(stated); change that")
    } else if allowed.isEmpty, !used.isEmpty {
      findings.obstacles.append("no node of Warren meets the constraints of \(spec.name): \(stated); change them")
    } else if spec.mode == .global, !used.isEmpty, used != Set(allowed) {
      let lists = [used.sorted(), allowed].map { $0.map(\.rawValue).abridgedList }
      findings.warnings.append("Swarm runs \(spec.name) on \(lists[0]), and Warren would run it on \(lists[1])")
    }
    return usable
  }

  /// Warns if the service may start on a node that has other files than it reads now.
  private mutating func warn(of paths: [String], readBy service: String, on allowed: [NodeID]) {
    let used = Set(state.service(service)?.tasks.map(\.node) ?? [])
    guard !paths.isEmpty, !used.isSuperset(of: allowed.map(\.rawValue)) else { return }
    findings.warnings.append(
      "\(service) reads \(paths.abridgedList) from the disk of \(used.sorted().abridgedList), and may start on "
        + "another node; unless all have the same files, give it a constraint")
  }

  private mutating func addImage(of declared: DeclaredService, on allowed: [NodeID], _ inventory: ImageInventory)
    async throws
  {
    // The owner has loaded it, so no registry has to know it.
    let loaded = inventory.copies(of: declared.image).filter(\.hasRecordedAt)
    if !loaded.isEmpty {
      plan.digests.formUnion(loaded.map(\.digest))
      plan.present.insert("image \(declared.image)")
      return
    }
    let actual = state.service(declared.spec.name)
    var digest = actual.flatMap { try? ImageReference($0.container["Image"].text) }?.digest?.description
    if digest == nil, let task = actual?.tasks.first {
      let repository = try? ImageReference(declared.image).name
      let known = try await site.member(on: task.nodeID).docker.image(task.imageID)?["RepoDigests"].texts ?? []
      digest = known.compactMap { try? ImageReference($0) }.first { $0.name == repository }?.digest?.description
      guard digest != nil else {
        return findings.obstacles.append(
          "\(declared.image) came from no registry; \(Self.advice(toLoad: declared.image, from: task.nodeID))")
      }
    }
    if let digest { plan.digests.insert(digest) }
    var image =
      plan.images.first { $0.name == declared.image && $0.digest == digest }
      ?? .init(name: declared.image, digest: digest)
    plan.images.removeAll { $0.name == image.name && $0.digest == digest }
    image.services.append(declared.spec.name)
    image.requiredNodes.formUnion(actual?.tasks.map(\.nodeID).filter(allowed.contains) ?? [])
    image.nodes = (image.requiredNodes.sorted() + image.nodes + allowed).distinct(by: \.self)
    plan.images.append(image)
  }

  private mutating func addPorts(of spec: ServiceSpec) {
    plan.portLines += spec.task.ports.map { port in
      let number = port.hostPort == 0 ? "a new port for \(port.containerPort)" : "port \(port.hostPort)"
      let nodes = port.isMesh ? "every node" : "the nodes of its tasks"
      return "publish \(number)/\(port.transport) of \(spec.name) on \(nodes)"
    }
  }

  private mutating func addSecrets(of documents: DocumentSet) async throws {
    for secret in documents.secrets {
      let name = ObjectName(secret.kind, secret.name)
      guard let value = try await value(of: name), value != secret.data else { continue }
      findings.differences.append("Swarm's \(name) has another value than the files give it")
    }
    for external in documents.externals where [.secret, .config].contains(external.kind) {
      let kind = external.kind == .secret ? ClusterSecret.Kind.secret : .config
      let name = ObjectName(kind, external.name)
      if try await site.client.allSecrets(kind, site.options.callOptions).contains(where: { $0.name == name.name }) {
        plan.present.insert(name.description)
        guard !copiedSecrets.contains(name.name), try await value(of: name) != nil else { continue }
        findings.warnings.append(
          "Warren has \(name) already, and its value is used in place of Swarm's; "
            + "if they differ, run 'warren \(name.kind) update \(name.name) FILE' first")
      } else if let value = try await value(of: name) {
        plan.secrets[name] = value
      } else {
        let reason = kind == .secret ? "Swarm gives out no secret, and no running task has" : "Swarm does not have"
        findings.obstacles.append("\(reason) \(name); create it with 'warren \(name.kind) create \(name.name) FILE'")
      }
    }
  }

  /// Reads a config from Swarm, or a secret from the file that Docker has mounted into a running task. `docker cp`
  /// would copy an empty file, and the image may have no program that prints one.
  private func value(of name: ObjectName) async throws -> [UInt8]? {
    if name.kind == .config {
      let config = try await state.swarm.list("configs").map { $0["Spec"] }.first { $0["Name"].text == name.name }
      guard let config, config["Templating"]["Name"].text.isEmpty else { return nil }
      return Data(base64Encoded: config["Data"].text).map(Array.init)
    }
    for service in state.services {
      guard let reference = service.container["Secrets"].items.first(where: { $0["SecretName"].text == name.name })
      else { continue }
      for task in service.tasks where task.isRunning {
        let docker = try site.member(on: task.nodeID).docker
        let path = "\(docker.root)/containers/\(task.container)/mounts/secrets/\(reference["SecretID"].text)"
        let lines = try await docker.machine.lines("base64", ["-w0", path], tolerating: [1], to: "read \(name)")
        if let value = lines.first.flatMap({ Data(base64Encoded: $0) }) { return Array(value) }
      }
    }
    return nil
  }
}
