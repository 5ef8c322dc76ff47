import ClusterModel
import Foundation

/// Presents the catalog as Docker Swarm's API objects. Empty fields are included, because some clients crash or lose
/// their routes when a field is missing.
struct DockerDocuments {
  let catalog: Catalog
  /// Whether the client is a monitor, which has `docker_logs` and sees one node as Docker would show it. Otherwise it
  /// may be a proxy, whose routes depend on each container's id, name and state.
  var isForMonitor = false
  var now = Timestamp.epoch

  /// Whether a task is shown as running. A task on a node that is down is not. A task on a rebooting node is shown as
  /// stopped if another task of the service is serving, so that a proxy switches to the other task in time.
  func isRunning(_ task: ClusterTask) -> Bool {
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

  func document(_ node: ClusterNode) -> DockerDocument {
    let role = node.isManager ? "manager" : "worker"
    let attributes = [
      "role": [role], "membership": ["accepted"],
      "node.label": node.labels.flatMap { [$0.key, "\($0.key)=\($0.value)"] },
    ]
    return DockerDocument(
      id: node.id.rawValue, name: node.description.hostname, labels: node.labels, attributes: attributes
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
        body["ManagerStatus"] = [
          "Reachability": node.state == .ready ? "reachable" : "unreachable", "Addr": node.apiAddress,
        ]
      }
      return body
    }
  }

  /// Placeholders for nodes that were removed but that some tasks still refer to.
  var removedNodes: [ClusterNode] {
    Set(catalog.tasks.compactMap(\.nodeID)).filter { catalog.node($0) == nil }.map {
      ClusterNode(id: $0, roles: [.worker], description: NodeDescription(hostname: $0.rawValue))
    }
  }

  var networks: [DockerDocument] {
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

  var services: [DockerDocument] {
    let (tasks, networks) = (Dictionary(grouping: catalog.tasks, by: \.serviceID), networksByName)
    return catalog.services.filter { !$0.deleting }.map { service in
      let (spec, replicas) = (service.spec, service.spec.mode.replicas)
      return DockerDocument(
        id: service.id.rawValue, name: spec.name, labels: spec.labels,
        attributes: ["mode": [replicas == nil ? "global" : "replicated"]]
      ) {
        let wanted = (tasks[service.id] ?? []).filter(\.isMeantToRun)
        let endpoint: [String: Any] = [
          "Mode": spec.task.isRoundRobin ? "dnsrr" : "vip", "Ports": spec.task.ports.map(Self.port),
        ]
        let own = spec.task.memberships.compactMap { networks[$0.name] }
        let addresses = own.compactMap { network in
          service.virtualIP.map { ["NetworkID": network.id.rawValue, "Addr": "\($0)/32"] }
        }
        let mode: [String: [String: Int]] = replicas.map { ["Replicated": ["Replicas": $0]] } ?? ["Global": [:]]
        var body = Self.swarmObject(service.id.rawValue, service.meta)
        body["Spec"] =
          [
            "Name": spec.name, "Labels": spec.labels, "TaskTemplate": Self.template(spec.task, own), "Mode": mode,
            "EndpointSpec": endpoint,
          ]
          as [String: Any]
        body["Endpoint"] =
          ["Spec": endpoint, "Ports": spec.task.ports.filter(\.isMesh).map(Self.port), "VirtualIPs": addresses]
          as [String: Any]
        body["ServiceStatus"] = [
          "RunningTasks": wanted.count(where: isRunning), "DesiredTasks": replicas ?? wanted.count,
          "CompletedTasks": wanted.count { $0.status.state == .complete },
        ]
        return body
      }
    }
  }

  var tasks: [DockerDocument] {
    let networks = networksByName
    return catalog.tasks.map { task in
      let desired = task.isMeantToRun && !task.status.state.isTerminal ? "running" : "shutdown"
      let node = task.nodeID?.rawValue ?? ""
      let attributes = [
        "service": [task.serviceID.rawValue, task.serviceName], "desired-state": [desired],
        "node": [node, task.nodeID.flatMap(catalog.node)?.description.hostname ?? node],
      ]
      return DockerDocument(
        id: task.id.rawValue, name: task.swarmName, labels: labels(of: task), attributes: attributes
      ) {
        let own = task.spec.memberships.compactMap { networks[$0.name] }
        let address = isRunning(task) ? task.address : nil
        var body = Self.swarmObject(task.id.rawValue, task.meta)
        (body["ServiceID"], body["NodeID"], body["Slot"], body["DesiredState"]) = (
          task.serviceID.rawValue, node, task.slot, desired
        )
        (body["Spec"], body["Labels"]) = (Self.template(task.spec, own), [String: String]())
        body["Status"] =
          [
            "State": state(of: task), "Timestamp": task.status.since.rfc3339,
            "ContainerStatus": ["ContainerID": id(of: task)],
            "PortStatus": ["Ports": address == nil ? [] : task.spec.ports.filter { !$0.isMesh }.map(Self.port)],
          ] as [String: Any]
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
    let swarm = [
      "com.docker.swarm.service.id": task.serviceID.rawValue, "com.docker.swarm.service.name": task.serviceName,
      "com.docker.swarm.task.id": task.id.rawValue, "com.docker.swarm.node.id": task.nodeID?.rawValue ?? "",
    ]
    // Traefik groups the replicas of a service by the Compose labels for project and service.
    let given = task.composeLabels(project: stack ?? "warren").merging(swarm) { $1 }
    return given.merging(task.spec.container.labels) { $1 }.merging(own) { $1 }
  }

  private func state(of task: ClusterTask) -> String {
    switch task.status.state {
    case .running where !isRunning(task): "orphaned"
    case .waiting: "ready"
    case .stopping: "shutdown"
    case let state: "\(state)"
    }
  }

  private static func swarmObject(_ id: String, _ meta: Meta) -> [String: Any] {
    ["ID": id, "Version": ["Index": 0], "CreatedAt": meta.createdAt.rfc3339, "UpdatedAt": meta.createdAt.rfc3339]
  }

  private static func template(_ spec: TaskSpec, _ networks: [ClusterNetwork]) -> [String: Any] {
    let container: [String: Any] = ["Image": spec.container.image, "Labels": spec.container.labels]
    return ["ContainerSpec": container, "Networks": networks.map { ["Target": $0.id.rawValue] }]
  }

  private static func port(_ port: PublishedPort) -> [String: Any] {
    [
      "Protocol": "\(port.transport)", "TargetPort": Int(port.containerPort), "PublishedPort": Int(port.hostPort),
      "PublishMode": port.isMesh ? "ingress" : "host",
    ]
  }
}

extension ClusterTask {
  /// The name that Swarm gives a task and its container.
  var swarmName: String { "\(displayName).\(id)" }
}

extension Timestamp {
  var rfc3339: String { Date(timeIntervalSince1970: Double(seconds)).formatted(.iso8601) }
}
