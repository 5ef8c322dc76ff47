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
}
