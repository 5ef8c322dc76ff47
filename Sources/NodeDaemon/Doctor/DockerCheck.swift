import ClusterModel
import Containerd
import ProgramSupport
import WarrenAPI
import WarrenProto

/// Finds Docker's containers that would compete with this node's tasks after a boot.
enum DockerCheck {
  /// Empty on a machine without Docker.
  static func checks(containerdSocket: String) async -> [DoctorCheck] {
    guard let docker = DockerInstallation.find(), docker.isReadable else { return [] }
    let containers = docker.storedContainers
    if !containers.contains(where: \.startsAtBoot) { return [check(containers, beside: [])] }
    // Without a containerd no task runs.
    let memos = try? await withDeadline(.seconds(5)) { try await ContainerdProbe.memos(containerdSocket) }
    let tasks = (memos ?? []).compactMap { try? ClusterTask(wire: Warren_V1_Task(serializedBytes: $0)) }
    return [check(containers, beside: tasks)]
  }

  static func check(_ containers: [DockerContainer], beside tasks: [ClusterTask]) -> DoctorCheck {
    let rivals = containers.filter(\.startsAtBoot).sorted(on: \.name).compactMap { container in
      tasks.lazy.compactMap { shared(by: container, and: $0) }.first.map { (name: container.name, what: $0) }
    }
    if rivals.isEmpty { return .ok("docker", "starts no container at boot on Warren's ports or paths") }
    let names = rivals.map(\.name).joined(separator: " ")
    return .warning(
      "docker", "at the next boot it starts " + rivals.map { "\($0.name) on \($0.what)" }.joined(separator: ", "),
      fix: "run 'docker update --restart=no \(names)' and 'docker stop \(names)'")
  }

  private static func shared(by container: DockerContainer, and task: ClusterTask) -> String? {
    if let port = task.spec.ports.first(where: { container.ports.contains(where: $0.conflicts) }) {
      return "port \(port.hostPort) of \(task.serviceName)"
    }
    let written = container.mounts.compactMap(\.writtenPath).map(\.realPath)
    let paths = task.spec.writtenPaths + task.volumes.compactMap(\.options.boundPath)
    return paths.first { written.contains($0.realPath) }.map { "\($0) of \(task.serviceName)" }
  }
}
