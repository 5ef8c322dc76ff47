import ClientKit
import ClusterModel
import CommandKit
import Manifests
import SwiftProtobuf
import WarrenAPI

/// A task, presented as a Compose container.
struct ProjectContainer: Sendable {
  /// Docker's container states. No task is ever paused, removing or dead, but a filter may name those states.
  enum State: String, Choice { case created, running, restarting, exited, paused, removing, dead }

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
      .merging(task.spec.container.labels) { $1 }.merging(serviceLabels) { $1 }
  }

  var state: State {
    let status = task.status
    if status.state == .running || status.state == .stopping { return .running }
    if task.control.isOnlyCreated { return .created }
    if status.state.isTerminal || status.isStopped { return .exited }
    return hasExitedOnce ? .restarting : .created
  }

  /// Whether the container will not run unless it is started.
  var isAtRest: Bool { state == .exited || task.control.isOnlyCreated }

  /// Whether the container has run and exited. False if its last recorded exit was a failure to start.
  var hasExitedOnce: Bool { task.status.lastExit.map { $0.cause != .couldNotStart } ?? false }
  var exitCode: Int32 { state == .running ? 0 : task.status.lastExit?.code ?? 0 }
  var ports: [PublishedPort] { state == .running ? task.spec.ports : [] }
  var health: String { task.status.health.flatMap { state == .running ? "\($0.state)" : nil } ?? "" }

  private var statusText: String {
    let age = TimeText.age(of: task.status.since.wire)
    switch state {
    case .running: return "Up \(age)" + (health.isEmpty ? "" : " (\(health == "starting" ? "health: " : "")\(health))")
    case .exited: return "Exited (\(exitCode)) \(age) ago"
    case .restarting: return "Restarting (\(exitCode)) \(age) ago"
    default: return "Created" + (task.status.message.isEmpty || isAtRest ? "" : ": \(task.status.message)")
    }
  }

  /// Returns the fields that `ps --format` can use.
  func record(truncates: Bool, isNodeDown: Bool = false) -> Google_Protobuf_Struct {
    let container = task.spec.container
    let node = task.nodeID?.rawValue ?? ""
    var command = ((container.entrypoint ?? []) + container.args).joined(separator: " ")
    if truncates, command.count > 20 { command = command.prefix(19) + "…" }
    let labels = labels.map { "\($0.key)=\($0.value)" }.sorted()
    let portTexts = ports.map { "\($0.hostAddress)->\($0.containerPort)/\($0.transport)" }
    var record = Google_Protobuf_Struct(texts: [
      "ID": task.id.rawValue, "Name": name, "Names": name, "Project": project, "Service": service, "Node": node,
      "Image": container.image, "Command": "\"\(command)\"", "CreatedAt": task.meta.createdAt.wire.rfc3339,
      "RunningFor": "\(TimeText.age(of: task.meta.createdAt.wire)) ago",
      "State": isNodeDown ? "unknown" : state.rawValue, "Health": isNodeDown ? "" : health,
      "Status": isNodeDown ? "Unknown: node \(node) is down" : statusText,
      "Ports": portTexts.joined(separator: ", "), "Labels": labels.joined(separator: ","),
      "Networks": task.spec.networks.map(\.name).joined(separator: ","),
      "Mounts": container.mounts.map(\.source).filter { !$0.isEmpty }.joined(separator: ","),
    ])
    record["ExitCode"] = .init(numberValue: Double(exitCode))
    record["Publishers"] = .init(listValue: .init(values: ports.map { .init(structValue: $0.publisher) }))
    return record
  }
}

extension PublishedPort {
  fileprivate var publisher: Google_Protobuf_Struct {
    var record = Google_Protobuf_Struct(texts: ["URL": host, "Protocol": "\(transport)"])
    record["TargetPort"] = .init(numberValue: Double(containerPort))
    record["PublishedPort"] = .init(numberValue: Double(hostPort))
    return record
  }
}
