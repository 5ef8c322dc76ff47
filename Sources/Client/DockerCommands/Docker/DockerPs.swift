import ArgumentParser
import ClusterModel
import CommandKit

struct DockerPs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ps", abstract: "List the containers of all nodes.",
    discussion: example("warren docker ps", "warren docker ps -aqf name=db"))

  @Flag(name: .shortAndLong, help: "Include stopped containers.") var all = false
  @OptionGroup var list: ListOptions

  func run() async throws {
    try await ContainerIndex.connected { index in
      let showsAll = all || list.hasFilter("status") || list.hasFilter("exited")
      let shown = index.containers.filter { showsAll || [.running, .restarting].contains($0.state) }
      try list.print(
        shown.map { row($0, isAway: index.isAway($0)) },
        filters: ["name", "id", "label", "status", "exited", "health", "ancestor", "volume", "network"],
        columns: [
          "ID": "CONTAINER ID", "Image": "IMAGE", "Command": "COMMAND", "RunningFor": "CREATED", "Status": "STATUS",
          "Ports": "PORTS", "Names": "NAMES",
        ])
    }
  }

  private func row(_ container: ProjectContainer, isAway: Bool) -> ListOptions.Row {
    let task = container.task
    let attributes = [
      "name": [container.name, "/\(container.name)"], "id": [task.id.rawValue],
      "label": container.labels.labelAttributes, "status": isAway ? [] : [container.state.rawValue],
      "exited": container.state == .exited ? ["\(container.exitCode)"] : [],
      "health": isAway ? [] : [container.health.isEmpty ? "none" : container.health],
      "ancestor": [task.spec.container.image], "network": task.spec.memberships.map(\.name),
      "volume": task.volumes.flatMap { [$0.name, $0.target] },
    ]
    return .init(record: container.record(truncates: !list.noTrunc, isNodeDown: isAway), attributes: attributes)
  }
}
