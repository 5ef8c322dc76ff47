import ClusterModel
import Manifests
import ProgramSupport
import WarrenProto

/// Finds the node that has each volume and path of Swarm's stacks.
///
/// A task that has moved leaves a volume of the same name behind, so the running tasks decide. Where none runs and
/// several nodes have data, the owner has to choose.
struct SwarmData {
  /// The services that mount a named volume, and where they do.
  private struct Use {
    let service: ServiceSpec
    /// Nil if the service has no task.
    let node: NodeID?
  }

  private(set) var findings = TakeoverFindings()
  /// The nodes that have data of each replicated service.
  private(set) var homes: [String: Set<NodeID>] = [:]
  /// The paths on a node's own disk that each replicated service only reads.
  private(set) var readPaths: [String: [String]] = [:]
  private let state: SwarmState
  private let own: [Warren_V1_Volume]

  /// - Parameter own: Warren's volumes, without those that an interrupted takeover has created.
  init(_ state: SwarmState, own: [Warren_V1_Volume]) {
    self.state = state
    self.own = own
  }

  mutating func plan(_ projects: inout [ProjectPlan], _ plan: inout SwarmPlan) async throws {
    var uses: [String: [Use]] = [:]
    var owners: [String: Int] = [:]
    for index in projects.indices {
      let documents = projects[index].project.documents
      for declared in documents.services {
        let spec = declared.spec
        let tasks = state.service(spec.name)?.tasks ?? []
        if let actual = state.service(spec.name), actual.isActive, tasks.count < actual.wantedCount,
          spec.task.namedVolumes.contains(where: { $0.source.contains("{{") })
        {
          findings.obstacles.append("each task of \(spec.name) has its own volume; wait until Swarm runs all of them")
        }
        for (name, node) in namedVolumes(of: spec, tasks) {
          uses[name, default: []].append(Use(service: spec, node: node))
          // Only the stack that declares a volume has its labels and options.
          if owners[name] == nil || documents.volumes.contains(where: { $0.name == name }) { owners[name] = index }
        }
        addAnonymousVolumes(of: spec, tasks, to: &projects[index])
        try await addPaths(of: declared, tasks, to: &plan)
      }
    }
    for (name, index) in owners.sorted(on: \.key) { try await add(name, uses[name] ?? [], to: &projects[index]) }
    for (service, nodes) in homes.sorted(on: \.key) where nodes.count > max(state.service(service)?.tasks.count ?? 0, 1)
    {
      findings.obstacles.append(
        "\(service) has data on \(nodes.sorted().map(\.rawValue).abridgedList), "
          + "but can run on only one; split the service"
      )
    }
  }

  private mutating func namedVolumes(of spec: ServiceSpec, _ tasks: [SwarmService.Task]) -> [(String, NodeID?)] {
    spec.task.namedVolumes.flatMap { mount -> [(String, NodeID?)] in
      guard !tasks.isEmpty else {
        let slots = 1...max(spec.mode.replicas ?? 1, 1)
        return slots.compactMap { TaskTemplate(service: "", name: spec.name, slot: $0).resolve(mount.source) }.map {
          ($0, nil)
        }
      }
      return tasks.enumerated().compactMap { index, task in
        guard let found = task.mounts.first(where: { $0.target == mount.target.normalisedPath }), !found.isAnonymous,
          let actual = found.volume, let node = try? state.swarm.member(task.nodeID).node
        else { return nil }
        let slot = spec.mode == .global ? 0 : index + 1
        let own = ClusterTask(id: "", serviceID: "", serviceName: spec.name, slot: slot, revision: 1, spec: spec.task)
        let name = TaskTemplate(own, on: node).expand(mount.source)
        if name != actual, name != mount.source {
          findings.obstacles.append(
            "\(spec.name) has volume \(actual), which would be \(name) in Warren; "
              + "use only the slot, the service's name and the host name in it, or move it with 'warren volume import'")
        }
        return name == actual ? (name, task.nodeID) : nil
      }
    }
  }

  private mutating func addAnonymousVolumes(
    of spec: ServiceSpec, _ tasks: [SwarmService.Task], to project: inout ProjectPlan
  ) {
    let isGlobal = spec.mode == .global
    for (index, task) in tasks.enumerated() {
      for mount in task.mounts where mount.isAnonymous {
        guard let volume = state.volume(mount.name, on: task.nodeID) else { continue }
        let title = "\(mount.target) of \(spec.name)\(isGlobal ? "" : ".\(index + 1)") on \(task.node)"
        project.add(
          volume, at: mount.target, of: spec, slot: isGlobal ? 0 : index + 1, title: title,
          hasData: !state.nodes(withDataIn: volume.name).isEmpty, on: task.nodeID)
        if !isGlobal, !spec.task.container.covers(mount.target) { homes[spec.name, default: []].insert(task.nodeID) }
      }
    }
    guard tasks.count > 1, tasks.contains(where: { $0.mounts.contains(where: \.isAnonymous) }) else { return }
    findings.warnings.append("after an undo, Swarm would start the tasks of \(spec.name) with new anonymous volumes")
  }

  /// Ties the service to the node on whose own disk its tasks write. For tasks on several nodes the leader decides.
  private mutating func addPaths(of declared: DeclaredService, _ tasks: [SwarmService.Task], to plan: inout SwarmPlan)
    async throws
  {
    let spec = declared.spec
    guard let node = tasks.first?.nodeID else { return try await findPaths(of: spec) }
    for mount in tasks.first?.mounts ?? [] where !mount.isWritable && spec.mode != .global {
      guard let path = mount.hostPath, !declared.localTargets.contains(mount.target),
        try await !isShared(path, on: node)
      else { continue }
      readPaths[spec.name, default: []].append(path)
    }
    // A deploy ties a relative path to this machine by itself.
    let relative = spec.task.container.mounts.filter { declared.localTargets.contains($0.target) }.map(\.dataPath)
    for path in Set(spec.task.writtenPaths).intersection(tasks.flatMap(\.mounts).compactMap(\.dataPath)).sorted() {
      if try await isShared(path, on: node) {
        plan.sharedPaths.insert(path)
      } else if spec.mode != .global, tasks.allSatisfy({ $0.nodeID == node }) {
        if !relative.contains(path) { plan.paths.append(SwarmPlan.Path(path: path, service: spec.name, node: node)) }
        homes[spec.name, default: []].insert(node)
      }
    }
  }

  /// Finds the paths of a service without a task. If several nodes have files there, the leader asks which to use.
  private mutating func findPaths(of spec: ServiceSpec) async throws {
    for path in Set(spec.task.writtenPaths) where spec.mode != .global {
      var filled: [NodeID] = []
      for member in state.swarm.members {
        let names = try await member.docker.machine.script(#"ls -A "$1" 2>&- | head -1"#, [path], to: "read \(path)")
        if !names.isEmpty { filled.append(member.node.id) }
      }
      if filled.count == 1 { homes[spec.name, default: []].formUnion(filled) }
    }
  }

  private func isShared(_ path: String, on node: NodeID) async throws -> Bool {
    let types = try await state.swarm.member(node).docker.machine.lines(
      "findmnt", ["--noheadings", "--output=FSTYPE", "--target", path], tolerating: [1], to: "find the disk of \(path)")
    return types.last.map(NodeMount.mayBeShared) == true
  }

  private mutating func add(_ name: String, _ uses: [Use], to project: inout ProjectPlan) async throws {
    let mounted = Set(uses.compactMap(\.node))
    let filled = state.nodes(withDataIn: name)
    let known = state.volumes.keys.sorted().filter { state.volume(name, on: $0) != nil }
    if mounted.isEmpty, own.contains(where: { $0.name == name }) {
      return findings.warnings.append("no task of Swarm has volume \(name), so Warren's is used")
    }
    let nodes = !mounted.isEmpty ? mounted.sorted() : filled.isEmpty ? Array(known.prefix(1)) : filled
    guard let first = nodes.first, let volume = state.volume(name, on: first) else { return }
    let replicated = uses.filter { $0.service.mode != .global }
    if let options = volume.options.map(VolumeOptions.init), !options.isEmpty {
      var isOnAnyNode = options.boundPath == nil || replicated.isEmpty || mounted.isEmpty
      if !isOnAnyNode, let path = options.boundPath { isOnAnyNode = try await isShared(path, on: first) }
      if isOnAnyNode { return project.add(volume, on: first, isOnAnyNode: true) }
    } else if mounted.isEmpty, filled.isEmpty {
      // Nothing has to be kept, but the deploy does not create an external volume.
      if project.project.documents.volumes.contains(where: { $0.name == name }) { return }
    }
    // Only a global service has a volume on each node. The plain name is for the node of its other users.
    let tied = Set(replicated.compactMap(\.node))
    let candidates = tied.isEmpty && !replicated.isEmpty ? nodes : tied.sorted()
    guard candidates.count <= 1 else {
      return try await refuseToChoose(name, among: candidates, isMounted: !mounted.isEmpty)
    }
    let home = candidates.first ?? first
    for use in replicated { homes[use.service.name, default: []].insert(home) }
    for node in nodes {
      guard let volume = state.volume(name, on: node) else { continue }
      project.add(volume, as: node == home ? name : "\(name)@\(node)", on: node)
    }
    let stale = filled.filter { !nodes.contains($0) }.map(\.rawValue)
    if stale.isEmpty { return }
    findings.warnings.append(
      "volume \(name) also has data on \(stale.abridgedList), which no task uses, and which stays there")
  }

  private mutating func refuseToChoose(_ name: String, among nodes: [NodeID], isMounted: Bool) async throws {
    var places: [String] = []
    for node in nodes {
      let arguments = [
        "--human-readable", "--summarize", "--time", "--", state.volume(name, on: node)?.mountpoint ?? "",
      ]
      let line = try await state.swarm.member(node).docker.machine.lines(
        "du", arguments, tolerating: [1], to: "measure \(name)")
      places.append("\(node) (\((line.first ?? "").split(separator: "\t").prefix(2).joined(separator: ", modified ")))")
    }
    let directory = nodes.first.flatMap { state.volume(name, on: $0) }?.mountpoint ?? ""
    let remedy =
      isMounted
      ? "Warren has one volume of a name, so in Swarm run its tasks on the node whose data you want"
      : "no task shows which is current, so copy one with "
        + "'ssh NODE sudo tar -C \(directory.shellWord) -c . | warren volume import \(name) - --node NODE'"
    findings.obstacles.append("volume \(name) is on \(places.joined(separator: " and ")); \(remedy)")
  }
}
