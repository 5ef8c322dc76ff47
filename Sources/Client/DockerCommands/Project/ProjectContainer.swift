import ClientKit
import ClusterModel
import CommandKit
import DockerObjects
import Manifests
import SwiftProtobuf
import WarrenAPI

/// A task, presented as a Compose container.
struct ProjectContainer: Sendable {
  typealias State = ContainerState.Status

  let task: ClusterTask
  let project: String
  let service: String
  let name: String
  let labels: [String: String]

  /// - Parameter project: has an empty name if the service is in no stack.
  init(_ task: ClusterTask, in project: Project, serviceLabels: [String: String] = [:]) {
    self.task = task
    self.project = project.name
    service = project.name.isEmpty ? task.serviceName : project.key(task.serviceName)
    let stated = project.entry(service)?.containerName ?? serviceLabels[ServiceSpec.containerNameLabel]
    name = task.composeName(project: project.name, stated: stated)
    labels = (project.name.isEmpty ? [:] : task.composeLabels(project: project.name))
      .merging(task.isOfSwarmService ? task.swarmLabels : [:]) { $1 }
      .merging(task.spec.container.labels) { $1 }.merging(serviceLabels) { $1 }
  }

  var state: State { ContainerState(task).status }

  /// Whether the container will not run unless it is started.
  var isAtRest: Bool { state == .exited || task.control.isOnlyCreated }

  /// Whether the container has run and exited. False if its last recorded exit was a failure to start.
  var hasExitedOnce: Bool { ContainerState(task).lastExit != nil }
  var exitCode: Int32 { ContainerState(task).exitCode }
  var ports: [PublishedPort] { state == .running ? task.spec.ports : [] }
  var health: String { ContainerState(task).health.map { "\($0)" } ?? "" }

  /// Returns the fields that `ps --format` can use.
  func record(truncates: Bool, isNodeDown: Bool = false) -> Google_Protobuf_Struct {
    let container = task.spec.container
    let node = task.nodeID?.rawValue ?? ""
    var command = ((container.entrypoint ?? []) + container.args).joined(separator: " ")
    if truncates, command.count > 20 { command = command.prefix(19) + "…" }
    let portTexts = ports.map { "\($0.hostAddress)->\($0.containerPort)/\($0.transport)" }
    var record = Google_Protobuf_Struct(texts: [
      "ID": task.id.rawValue, "Name": name, "Names": name, "Project": project, "Service": service, "Node": node,
      "Image": container.image, "Command": "\"\(command)\"", "CreatedAt": task.meta.createdAt.wire.rfc3339,
      "RunningFor": "\((Timestamp.now - task.meta.createdAt).dockerText) ago",
      "State": isNodeDown ? "unknown" : state.rawValue, "Health": isNodeDown ? "" : health,
      "Status": isNodeDown ? "Unknown: node \(node) is down" : ContainerState(task).text(now: .now),
      "Ports": portTexts.joined(separator: ", "),
      "Networks": task.spec.networks.map(\.name).joined(separator: ","),
      "Mounts": container.mounts.map(\.source).filter { !$0.isEmpty }.joined(separator: ","),
    ])
    record["Labels"] = .init(texts: labels)
    record["ExitCode"] = .init(numberValue: Double(exitCode))
    record["Publishers"] = .init(listValue: .init(values: ports.map { .init(structValue: $0.publisher) }))
    return record
  }
}

extension ContainerState.Status: Choice {}

extension ClusterTask {
  /// Whether the task's container also has the name and the labels that Swarm would give it.
  var isOfSwarmService: Bool { run == nil && spec.container.labels[ServiceSpec.stackLabel] != nil }
}

extension PublishedPort {
  fileprivate var publisher: Google_Protobuf_Struct {
    var record = Google_Protobuf_Struct(texts: ["URL": host, "Protocol": "\(transport)"])
    record["TargetPort"] = .init(numberValue: Double(containerPort))
    record["PublishedPort"] = .init(numberValue: Double(hostPort))
    return record
  }
}
