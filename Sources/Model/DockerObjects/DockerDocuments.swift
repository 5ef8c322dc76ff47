package import ClusterModel
import Foundation

/// Presents the catalog as Docker Swarm's API objects. Empty fields are included, because some clients crash or lose
/// their routes when a field is missing.
///
/// The documents show whatever the catalog has. The Docker API's catalog is redacted, and the command line's is not.
package struct DockerDocuments {
  package let catalog: Catalog
  /// Whether the client is a monitor, which has `docker_logs` and sees one node as Docker would show it. Otherwise it
  /// may be a proxy, whose routes depend on each container's id, name and state.
  package let isForMonitor: Bool
  let now: Timestamp
  /// Nil if the leader is not known, as on a worker.
  package var leader: NodeID?

  package init(catalog: Catalog, isForMonitor: Bool = false, now: Timestamp = .epoch) {
    self.catalog = catalog
    self.isForMonitor = isForMonitor
    self.now = now
  }

  /// Whether a task is shown as running. A task on a node that is down is not. A task on a rebooting node is shown as
  /// stopped if another task of the service is serving, so that a proxy switches to the other task in time.
  package func isRunning(_ task: ClusterTask) -> Bool {
    // A monitor's catalog has this node's own knowledge, which does not depend on what the managers think of the node.
    if isForMonitor { return task.status.state == .running }
    guard task.status.state == .running, let node = task.nodeID.flatMap(catalog.node), node.state == .ready else {
      return false
    }
    return !node.isRebooting || !catalog.tasks.contains { $0.serviceID == task.serviceID && keepsServing($0) }
  }

  private func keepsServing(_ task: ClusterTask) -> Bool {
    guard task.isMeantToRun, task.status.isServing, let node = task.nodeID.flatMap(catalog.node) else { return false }
    return node.state == .ready && !node.isRebooting
  }

  package func document(_ node: ClusterNode) -> DockerDocument {
    let role = node.isManager ? "manager" : "worker"
    let attributes = [
      "role": [role], "membership": ["accepted"],
      "node.label": node.labels.flatMap { [$0.key, "\($0.key)=\($0.value)"] },
    ]
    return DockerDocument(
      id: node.id.rawValue, name: node.description.hostname, labels: node.labels, attributes: attributes,
      isOfSwarm: true
    ) {
      let machine = node.description
      let description: [String: Any] = [
        "Hostname": machine.hostname, "Platform": ["OS": machine.os, "Architecture": machine.architecture],
        "Resources": ["NanoCPUs": machine.resources.nanoCPUs, "MemoryBytes": machine.resources.memoryBytes],
        "Engine": ["EngineVersion": machine.warrenVersion],
      ]
      let availability = node.isWorker ? "\(node.availability)" : "drain"
      var body = Self.swarmObject(node.id.rawValue, node.meta)
      body["Spec"] = ["Role": role, "Availability": availability, "Labels": node.labels] as [String: Any]
      (body["Description"], body["Status"]) = (description, ["State": "\(node.state)", "Addr": node.apiAddress])
      if role == "manager" {
        var status: [String: Any] = [
          "Reachability": node.state == .ready ? "reachable" : "unreachable", "Addr": node.apiAddress,
        ]
        status["Leader"] = leader.map { $0 == node.id }
        body["ManagerStatus"] = status
      }
      return body
    }
  }

  /// The `Swarm` of `docker info` on this node.
  package func swarm(on node: NodeID, in cluster: ClusterID) -> [String: Any] {
    let nodes = catalog.nodes
    return [
      "NodeID": node.rawValue, "NodeAddr": catalog.node(node)?.apiAddress ?? "", "LocalNodeState": "active",
      "ControlAvailable": true, "Nodes": nodes.count, "Managers": nodes.count { $0.isManager },
      "Cluster": ["ID": cluster.rawValue],
    ]
  }

  /// Placeholders for nodes that were removed but that some tasks still refer to.
  package var removedNodes: [ClusterNode] {
    Set(catalog.tasks.compactMap(\.nodeID)).filter { catalog.node($0) == nil }.map {
      ClusterNode(id: $0, roles: [.worker], description: NodeDescription(hostname: $0.rawValue))
    }
  }

  package var networks: [DockerDocument] {
    catalog.networks.map { network in
      let attributes = ["scope": ["swarm"], "driver": ["overlay"], "type": ["custom"]]
      return DockerDocument(id: network.id.rawValue, name: network.name, labels: network.labels, attributes: attributes)
      {
        [
          "Id": network.id.rawValue, "Name": network.name, "Created": network.meta.createdAt.rfc3339, "Scope": "swarm",
          "Driver": "overlay",
          "Internal": network.isInternal, "Ingress": false, "Labels": network.labels,
        ]
      }
    }
  }

  package var services: [DockerDocument] {
    let (tasks, networks) = (Dictionary(grouping: catalog.tasks, by: \.serviceID), networksByName)
    return catalog.services.filter { !$0.deleting }.map { service in
      let (spec, replicas) = (service.spec, service.spec.mode.replicas)
      return DockerDocument(
        id: service.id.rawValue, name: spec.name, labels: spec.labels,
        attributes: ["mode": [replicas == nil ? "global" : "replicated"]], isOfSwarm: true
      ) {
        let wanted = (tasks[service.id] ?? []).filter { $0.isMeantToRun && $0.run == nil }
        let endpoint: [String: Any] = [
          "Mode": spec.task.isRoundRobin ? "dnsrr" : "vip", "Ports": spec.task.ports.map(Self.port),
        ]
        let own = spec.task.memberships.compactMap { networks[$0.name] }
        let addresses = own.compactMap { network in
          service.virtualIP.map { ["NetworkID": network.id.rawValue, "Addr": "\($0)/32"] }
        }
        let mode: [String: [String: Int]] = replicas.map { ["Replicated": ["Replicas": $0]] } ?? ["Global": [:]]
        var body = Self.swarmObject(service.id.rawValue, service.meta)
        let template = Self.template(spec.task, own, digest: service.imageDigests[service.revision] ?? "")
        let stepFailure = service.currentStep(among: tasks[service.id] ?? [])?.stepFailure
        body["UpdateStatus"] = service.rollout.map { Self.updateStatus($0, stepFailure: stepFailure) }
        body["Spec"] =
          ["Name": spec.name, "Labels": spec.labels, "TaskTemplate": template, "Mode": mode, "EndpointSpec": endpoint]
          as [String: Any]
        body["Endpoint"] =
          ["Spec": endpoint, "Ports": spec.task.ports.filter(\.isMesh).map(Self.port), "VirtualIPs": addresses]
          as [String: Any]
        body["ServiceStatus"] = [
          "RunningTasks": wanted.count(where: isRunning),
          "DesiredTasks": spec.schedule == nil ? replicas ?? wanted.count : 0,
          "CompletedTasks": wanted.count { $0.status.state == .complete },
        ]
        return body
      }
    }
  }

  package var tasks: [DockerDocument] {
    let networks = networksByName
    return catalog.tasks.map { task in
      let desired = task.isMeantToRun && !task.status.state.isTerminal ? "running" : "shutdown"
      let node = task.nodeID?.rawValue ?? ""
      let attributes = [
        "service": [task.serviceID.rawValue, task.serviceName], "desired-state": [desired],
        "node": [node, task.nodeID.flatMap(catalog.node)?.description.hostname ?? node],
      ]
      return DockerDocument(
        id: task.id.rawValue, name: task.swarmName, labels: labels(of: task), attributes: attributes, isOfSwarm: true
      ) {
        let own = task.spec.memberships.compactMap { networks[$0.name] }
        let address = isRunning(task) ? task.address : nil
        var body = Self.swarmObject(task.id.rawValue, task.meta)
        (body["ServiceID"], body["NodeID"], body["Slot"], body["DesiredState"]) = (
          task.serviceID.rawValue, node, task.slot, desired
        )
        (body["Spec"], body["Labels"]) = (Self.template(task.spec, own), [String: String]())
        var status: [String: Any] = [
          "State": swarmState(of: task), "Timestamp": task.status.since.rfc3339,
          "ContainerStatus": ["ContainerID": id(of: task), "ExitCode": Int(state(of: task).exitCode)] as [String: Any],
          "PortStatus": ["Ports": isRunning(task) ? task.spec.ports.filter { !$0.isMesh }.map(Self.port) : []],
        ]
        if [.pending, .waiting, .failed, .rejected].contains(task.status.state), !task.status.message.isEmpty {
          status["Err"] = task.status.message
        }
        body["Status"] = status
        body["NetworksAttachments"] = own.compactMap { network -> [String: Any]? in
          let object: [String: Any] = ["ID": network.id.rawValue, "Spec": ["Name": network.name]]
          return address.map { ["Network": object, "Addresses": ["\($0)/32"]] }
        }
        return body
      }
    }
  }

  /// The networks by lower-case name, which is how tasks refer to them.
  var networksByName: [String: ClusterNetwork] {
    Dictionary(catalog.networks.map { ($0.name.lowercased(), $0) }) { $1 }
  }

  /// A task's labels. They come from the service's current spec, because a proxy drops a route if two containers have
  /// conflicting labels for that route.
  func labels(of task: ClusterTask) -> [String: String] {
    let own = catalog.service(task.serviceID)?.spec.labels ?? [:]
    let stack = own[ServiceSpec.stackLabel]
    // Traefik groups the replicas of a service by the Compose labels for project and service.
    let given = task.composeLabels(project: stack ?? "warren").merging(task.swarmLabels) { $1 }
    return given.merging(task.spec.container.labels) { $1 }.merging(own) { $1 }
  }

  private func swarmState(of task: ClusterTask) -> String {
    switch task.status.state {
    case .running where !isRunning(task): "orphaned"
    case .waiting: "ready"
    case .stopping: "shutdown"
    case let state: "\(state)"
    }
  }

  /// The fields that every object of Swarm has.
  package static func swarmObject(_ id: String, _ meta: Meta) -> [String: Any] {
    [
      "ID": id, "Version": ["Index": meta.version], "CreatedAt": meta.createdAt.rfc3339,
      "UpdatedAt": max(meta.createdAt, meta.updatedAt).rfc3339,
    ]
  }

  /// - Parameter digest: the digest that the image's tag is pinned to; empty if it is not known.
  private static func template(_ spec: TaskSpec, _ networks: [ClusterNetwork], digest: String = "") -> [String: Any] {
    let own = spec.container
    let image = digest.isEmpty || own.image.contains("@") ? own.image : "\(own.image)@\(digest)"
    var container: [String: Any] = ["Image": image, "Labels": own.labels]
    let lists: [String: [Any]] = [
      "Env": own.env, "Command": own.entrypoint ?? [], "Args": own.args,
      "Secrets": own.secrets.map { ["SecretName": $0.name] }, "Configs": own.configs.map { ["ConfigName": $0.name] },
    ]
    for (key, list) in lists where !list.isEmpty { container[key] = list }
    var template: [String: Any] = ["ContainerSpec": container, "Networks": networks.map { ["Target": $0.id.rawValue] }]
    if !spec.placement.constraints.isEmpty { template["Placement"] = ["Constraints": spec.placement.constraints] }
    return template
  }

  /// - Parameter stepFailure: why a step of `pre_start` blocks the rollout, which is then as good as paused.
  private static func updateStatus(_ rollout: Rollout, stepFailure: String?) -> [String: Any] {
    let isRollback = rollout.kind == .rollback
    let state =
      switch stepFailure == nil ? rollout.state : .paused {
      case .running, .staged, .promoted: isRollback ? "rollback_started" : "updating"
      case .paused: isRollback ? "rollback_paused" : "paused"
      case .completed: isRollback ? "rollback_completed" : "completed"
      }
    var status: [String: Any] = [
      "State": state, "Message": stepFailure ?? rollout.message, "StartedAt": rollout.startedAt.rfc3339,
    ]
    status["CompletedAt"] = rollout.endedAt?.rfc3339
    return status
  }

  private static func port(_ port: PublishedPort) -> [String: Any] {
    [
      "Protocol": "\(port.transport)", "TargetPort": Int(port.containerPort), "PublishedPort": Int(port.hostPort),
      "PublishMode": port.isMesh ? "ingress" : "host",
    ]
  }
}

extension Timestamp {
  var rfc3339: String { Date(timeIntervalSince1970: Double(seconds)).formatted(.iso8601) }

  /// The time with exactly nine fractional digits, because clients strip a fixed-length timestamp from each line.
  package var rfc3339Nano: String {
    "\(rfc3339.dropLast()).\("\(1_000_000_000 + nanosecondsSinceEpoch % 1_000_000_000)".dropFirst())Z"
  }
}
