import ClusterModel
import ProgramSupport

/// Finds Docker's containers that would compete with this node's tasks after a boot.
enum DockerCheck {
  /// Returns no checks on a machine without Docker.
  static func checks(beside tasks: [ClusterTask], dataDirectory: String) -> [DoctorCheck] {
    if let project = TakeoverFiles.stacks(.unfinished, in: dataDirectory).first {
      let detail = "the takeover of \(project) has not finished, so it may run neither in Docker nor in Warren"
      let fix = "on the machine where it began, run it again, or go back with 'warren takeover --undo \(project)'"
      return [.warning("docker", detail, fix: fix)]
    }
    let installations = DockerInstallation.all().filter(\.isReadable)
    if installations.isEmpty { return [] }
    let containers = installations.flatMap { docker in
      docker.storedContainers.filter { $0.startsAtBoot || $0.isRunning && docker.socket != nil }
    }
    return [check(containers, beside: tasks)]
  }

  static func check(_ containers: [DockerContainer], beside tasks: [ClusterTask]) -> DoctorCheck {
    let rivals = containers.sorted(on: \.name).compactMap { container in
      tasks.lazy.compactMap { shared(by: container, and: $0) }.first.map { (name: container.name, what: $0) }
    }
    if rivals.isEmpty { return .ok("docker", "starts no container at boot on Warren's ports or paths") }
    let names = rivals.map(\.name).joined(separator: " ")
    // Swarm would replace a task whose container is stopped.
    let stack = containers.first { container in
      rivals.contains { $0.name == container.name } && container.swarmStack != nil
    }?.stack
    return .warning(
      "docker",
      "now or at the next boot it starts " + rivals.map { "\($0.name) on \($0.what)" }.joined(separator: ", "),
      fix: stack.map { "stop the services of Swarm's stack \($0), and turn off whatever deploys it there" }
        ?? "run 'docker update --restart=no \(names)' and 'docker stop \(names)'")
  }

  private static func shared(by container: DockerContainer, and task: ClusterTask) -> String? {
    if let port = task.spec.ports.first(where: { container.ports.contains(where: $0.conflicts) }) {
      return "port \(port.hostPort) of \(task.serviceName)"
    }
    // Ignore overlaps caused by mounting `/` or a top-level directory, as file managers and backup programs often do.
    let written = container.mounts.compactMap(\.writtenPath).map(\.realPath)
    let paths = task.spec.writtenPaths + task.volumes.compactMap(\.options.boundPath)
    let path = paths.map(\.realPath).first { path in
      written.contains { $0 == path || $0.overlaps(path: path) && $0.split(separator: "/").count > 1 }
    }
    if let path { return "\(path) of \(task.serviceName)" }
    return task.serviceName == container.serviceName ? "its copy of \(task.serviceName)" : nil
  }
}
