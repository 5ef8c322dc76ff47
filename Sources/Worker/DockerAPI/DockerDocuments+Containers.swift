import ClusterModel

/// Presents each task in the cluster as a Docker container, including the tasks on other nodes.
extension DockerDocuments {
  /// The container's `container_name` or `--name`, or else its Swarm-style name. Only the first replica gets the user's
  /// name. A replaced task goes back to its Swarm-style name once it has ended.
  func name(of task: ClusterTask) -> String {
    if task.isOneOff { return task.spec.container.labels[ServiceSpec.containerNameLabel] ?? task.swarmName }
    guard task.slot == 1, task.isMeantToRun || !task.status.state.isTerminal else { return task.swarmName }
    return catalog.service(task.serviceID)?.spec.containerName ?? task.swarmName
  }

  func containers(onlyRunning: Bool) -> [DockerDocument] {
    let networks = networksByName
    return catalog.tasks.filter { onlyRunning ? isRunning($0) : $0.nodeID != nil }.map { task in
      let status = status(of: task)
      let attributes = [
        "status": [status], "ancestor": [task.spec.container.image],
        "network": task.spec.memberships.compactMap { networks[$0.name] }.flatMap { [$0.name, $0.id.rawValue] },
      ]
      return DockerDocument(
        id: task.id.rawValue, name: name(of: task), labels: labels(of: task), attributes: attributes
      ) {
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
          "Id": task.id.rawValue, "Names": ["/" + name(of: task)], "Image": task.spec.container.image,
          "Created": task.meta.createdAt.seconds,
          "State": status, "Status": status == "running" ? "Up" : status.prefix(1).uppercased() + status.dropFirst(),
          "Labels": labels(of: task),
          "Ports": ports, "HostConfig": hostConfig(of: task, networks),
          "NetworkSettings": ["Networks": endpoints(of: task, networks)],
        ]
      }
    }
  }

  func inspection(of task: ClusterTask) -> DockerDocument {
    DockerDocument(id: task.id.rawValue, name: name(of: task), labels: [:]) {
      let (networks, ports) = (networksByName, ports(of: task))
      let bindings = ports.map { port, published in
        (
          "\(port)",
          published.map { [["HostIp": $0.hostIP.isEmpty ? "0.0.0.0" : $0.hostIP, "HostPort": "\($0.hostPort)"]] } ?? []
        )
      }
      var state: [String: Any] = [
        "Status": status(of: task), "Running": isRunning(task), "StartedAt": task.status.since.rfc3339,
      ]
      state["ExitCode"] = task.status.lastExit.map { Int($0.code) }
      state["FinishedAt"] = task.status.lastExit?.at.rfc3339 ?? Timestamp.dockerNever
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
      return [
        "Id": task.id.rawValue, "Name": "/" + name(of: task), "Created": task.meta.createdAt.rfc3339,
        "Image": task.spec.container.image,
        "RestartCount": task.status.attempt, "State": state, "Config": config,
        "HostConfig": hostConfig(of: task, networks),
        "NetworkSettings": settings,
      ]
    }
  }

  /// The container events since an earlier catalog. Traefik rereads all containers after each event.
  func events(since earlier: DockerDocuments, at now: Timestamp) -> [DockerDocument] {
    let before = earlier.containers(onlyRunning: false)
    let after = containers(onlyRunning: false)
    let oldLabels = Dictionary(before.map { ($0.id, $0.labels) }) { $1 }
    let present = Set(after.map(\.id))
    let wereRunning = before.filter { earlier.runningAttempt(of: $0) != nil }
    var changes = wereRunning.filter { runningAttempt(of: $0) != earlier.runningAttempt(of: $0) }.map { ($0, "die") }
    for container in after {
      let oldAttempt = earlier.runningAttempt(of: container)
      if let attempt = runningAttempt(of: container) {
        if attempt != oldAttempt {
          changes.append((container, "start"))
        } else if container.labels != oldLabels[container.id] {
          changes.append((container, "health_status: healthy"))
        }
      } else if oldAttempt == nil, let exit = lastExit(of: container), exit != earlier.lastExit(of: container) {
        // The container both started and ended between the two catalogs, so report both events.
        changes += [(container, "start"), (container, "die")]
      }
    }
    changes += before.filter { !present.contains($0.id) }.map { ($0, "destroy") }
    return changes.map { container, action in
      let attributes = [
        "type": ["container"], "event": [action, String(action.prefix { $0 != ":" })], "scope": ["local"],
        "container": [container.id, container.name], "image": container.attributes["ancestor"] ?? [],
      ]
      return DockerDocument(id: container.id, name: container.name, labels: container.labels, attributes: attributes) {
        var details = container.labels.merging(["name": container.name]) { $1 }
        if action == "die", let exit = lastExit(of: container) {
          details["exitCode"] = "\(exit.code)"
        }
        let actor: [String: Any] = ["ID": container.id, "Attributes": details]
        return [
          "Type": "container", "Action": action, "Actor": actor, "status": action, "id": container.id, "scope": "local",
          "time": now.seconds,
          "timeNano": now.nanosecondsSinceEpoch,
        ]
      }
    }
  }

  private func runningAttempt(of container: DockerDocument) -> Int? {
    catalog.task(TaskID(container.id)).flatMap { isRunning($0) ? $0.status.attempt : nil }
  }

  /// A container's last exit status. It is known only when the catalog is that of the node's local containers.
  private func lastExit(of container: DockerDocument) -> ExitStatus? {
    catalog.task(TaskID(container.id))?.status.lastExit
  }

  private func status(of task: ClusterTask) -> String {
    isRunning(task) ? "running" : task.status.state < .running ? "created" : "exited"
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
    ["NetworkMode": task.spec.memberships.first.flatMap { networks[$0.name] }?.name ?? "none"]
  }

  private func endpoints(of task: ClusterTask, _ networks: [String: ClusterNetwork]) -> [String: [String: Any]] {
    guard isRunning(task), let address = task.address else { return [:] }
    let own = task.spec.memberships.compactMap { networks[$0.name] }
    return Dictionary(
      own.map { ($0.name, ["NetworkID": $0.id.rawValue, "IPAddress": "\(address)", "IPPrefixLen": 32]) }
    ) { $1 }
  }
}
