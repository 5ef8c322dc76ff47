package import ClusterModel

/// Presents each task in the cluster as a Docker container, including the tasks on other nodes.
extension DockerDocuments {
  /// The tasks that appear as containers. An ended task that has a successor is left out, because Compose removes
  /// the container that it replaces.
  package var containerTasks: [ClusterTask] {
    let placed = catalog.tasks.filter { $0.nodeID != nil }
    let filled = Set(placed.filter(\.isMeantToRun).map(\.displayName))
    return placed.filter { $0.isMeantToRun || isRunning($0) || !filled.contains($0.displayName) }
  }

  /// - Parameter earlier: lists only the containers that are newer than these. A restart makes a new container.
  package func containers(showsAll: Bool, since earlier: [ClusterTask] = []) -> [DockerDocument] {
    let networks = networksByName
    func start(of task: ClusterTask) -> Timestamp { task.status.startedAt ?? task.meta.createdAt }
    let shown = containerTasks.filter { task in earlier.allSatisfy { start(of: $0) < start(of: task) } }
    return shown.filter { showsAll || isListed($0) }.map { task in
      let (id, names, status) = (id(of: task), names(of: task), status(of: task))
      let attributes = [
        "id": [id, task.id.rawValue], "name": names + [task.swarmName], "status": [status],
        "health": [health(of: task).map { "\($0)" } ?? "none"], "ancestor": [task.spec.container.image],
        "network": task.spec.memberships.compactMap { networks[$0.name] }.flatMap { [$0.name, $0.id.rawValue] },
      ]
      return DockerDocument(id: id, name: name(of: task), labels: labels(of: task), attributes: attributes) {
        let ports = ports(of: task).map { port, published in
          var entry: [String: Any] = ["PrivatePort": Int(port.number), "Type": port.transport]
          if let published {
            (entry["IP"], entry["PublicPort"]) = (
              published.hostIP.isEmpty ? "0.0.0.0" : published.hostIP, Int(published.hostPort)
            )
          }
          return entry
        }
        return [
          "Id": id, "Names": names.map { "/" + $0 }, "Image": task.spec.container.image, "ImageID": imageID(of: task),
          "Created": task.meta.createdAt.seconds, "State": status, "Status": state(of: task).text(now: now),
          "Labels": labels(of: task),
          "Ports": ports, "HostConfig": hostConfig(of: task, networks),
          "NetworkSettings": ["Networks": endpoints(of: task, networks)],
        ]
      }
    }
  }

  package func inspection(of task: ClusterTask) -> DockerDocument {
    DockerDocument(id: id(of: task), name: name(of: task), labels: [:]) {
      let (networks, ports) = (networksByName, ports(of: task))
      let bindings = ports.map { port, published in
        (
          "\(port)",
          published.map { [["HostIp": $0.hostIP.isEmpty ? "0.0.0.0" : $0.hostIP, "HostPort": "\($0.hostPort)"]] } ?? []
        )
      }
      let config: [String: Any] = [
        "Image": task.spec.container.image, "Labels": labels(of: task), "Tty": false,
        "Hostname": task.nodeID.map(task.hostname) ?? "",
        "ExposedPorts": Dictionary(ports.map { ("\($0.port)", [String: String]()) }) { $1 },
      ]
      // Include networks where the task has no address yet: a proxy looks up its own networks before it is ready.
      var attached = endpoints(of: task, networks)
      for network in task.spec.memberships.compactMap({ networks[$0.name] }) where attached[network.name] == nil {
        attached[network.name] = ["NetworkID": network.id.rawValue, "IPAddress": ""]
      }
      let settings: [String: Any] = ["Networks": attached, "Ports": Dictionary(bindings) { $1 }]
      var host: [String: Any] = hostConfig(of: task, networks)
      host["Memory"] = task.spec.limits.memoryBytes
      host["NanoCpus"] = task.spec.limits.nanoCPUs
      return [
        "Id": id(of: task), "Name": "/" + name(of: task), "Created": task.meta.createdAt.rfc3339Nano,
        "Image": isForMonitor ? imageID(of: task) : task.spec.container.image, "RestartCount": task.status.attempt,
        "State": stateDocument(of: task), "Config": config, "HostConfig": host, "NetworkSettings": settings,
      ]
    }
  }

  private func ports(of task: ClusterTask) -> [(port: ExposedPort, published: PublishedPort?)] {
    let published = task.spec.ports.map {
      (port: ExposedPort(number: $0.containerPort, transport: $0.transport), published: Optional($0))
    }
    let exposed = Set(
      (task.spec.container.options.exposedPorts + task.status.exposedPorts).compactMap(ExposedPort.init))
    return (published + exposed.subtracting(published.map(\.port)).map { ($0, nil) }).sorted(on: \.port.number)
  }

  /// The container's `HostConfig`. Its network mode is never `host`, because a client would then look for the container
  /// on the client's own node.
  private func hostConfig(of task: ClusterTask, _ networks: [String: ClusterNetwork]) -> [String: String] {
    if let owner = networkOwner(of: task) { return ["NetworkMode": "container:\(id(of: owner))"] }
    return ["NetworkMode": task.spec.memberships.first.flatMap { networks[$0.name] }?.name ?? "none"]
  }

  /// The task whose network namespace this task shares: the one of the same slot, or else any on its node.
  private func networkOwner(of task: ClusterTask) -> ClusterTask? {
    if task.spec.networkOf.isEmpty { return nil }
    let owners = catalog.tasks.filter {
      $0.serviceName.lowercased() == task.spec.networkOf.lowercased() && $0.nodeID == task.nodeID && $0.isMeantToRun
        && !$0.isOneOff
    }
    return owners.first { $0.slot == task.slot } ?? owners.first
  }

  private func endpoints(of task: ClusterTask, _ networks: [String: ClusterNetwork]) -> [String: [String: Any]] {
    // Docker has a network of that name, and Prometheus' discovery skips a container that is in no network.
    if task.spec.network == .none, task.spec.networkOf.isEmpty { return ["none": ["NetworkID": "", "IPAddress": ""]] }
    guard isRunning(task), let address = task.address else { return [:] }
    let own = task.spec.memberships.compactMap { networks[$0.name] }
    return Dictionary(
      own.map { ($0.name, ["NetworkID": $0.id.rawValue, "IPAddress": "\(address)", "IPPrefixLen": 32]) }
    ) { $1 }
  }
}
