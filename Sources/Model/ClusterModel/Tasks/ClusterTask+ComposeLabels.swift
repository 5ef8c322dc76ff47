extension ClusterTask {
  /// The labels that Compose gives a container. They are computed and not stored, so the template stays unchanged.
  package func composeLabels(project: String) -> [String: String] {
    [
      ServiceSpec.projectLabel: project,
      "com.docker.compose.service": String(serviceName.trimmingPrefix("\(project)_")),
      "com.docker.compose.container-number": "\(max(slot, 1))",
      "com.docker.compose.oneoff": isOneOff ? "True" : "False",
    ]
  }

  /// The labels that Swarm gives a container.
  package var swarmLabels: [String: String] {
    [
      "com.docker.swarm.service.id": serviceID.rawValue, "com.docker.swarm.service.name": serviceName,
      "com.docker.swarm.task.id": id.rawValue, "com.docker.swarm.node.id": nodeID?.rawValue ?? "",
    ]
  }

  /// The name that Swarm gives a task and its container.
  package var swarmName: String { "\(displayName).\(id)" }

  /// The name that Compose or `docker run` would give this task's container.
  /// - Parameters:
  ///   - project: empty if the service is in no stack.
  ///   - stated: the service's `container_name` or `--name`, which only its first replica gets.
  package func composeName(project: String, stated: String?) -> String {
    let prefix = project.isEmpty ? serviceName : "\(project)-\(serviceName.trimmingPrefix("\(project)_"))"
    if run != nil { return spec.container.labels[ServiceSpec.containerNameLabel] ?? "\(prefix)-run-\(id)" }
    if slot == 1, let plain = stated ?? (project.isEmpty ? serviceName : nil) { return plain }
    return "\(prefix)-\(slot > 0 ? "\(slot)" : nodeID?.rawValue ?? "0")"
  }
}
