import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct DockerPs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ps", abstract: "List the containers of all nodes.",
    discussion: example("warren docker ps", "warren docker ps -aqf name=db"))

  @Flag(name: .shortAndLong, help: "Include stopped containers.") var all = false
  @Flag(name: .shortAndLong, help: "Show the size of the files that each container has written.") var size = false
  @OptionGroup var list: ListOptions

  func run() async throws {
    try await ContainerIndex.connected { index in
      let showsAll = all || list.hasFilter("status") || list.hasFilter("exited")
      let shown = index.containers.filter { showsAll || [.running, .restarting].contains($0.state) }
        .filter { $0.state != .exited || $0.labels[ServiceSpec.autoRemoveLabel] == nil }
      var rows = shown.map { row($0, isAway: index.isAway($0)) }
      var columns = Self.columns
      if size || list.format.contains(".Size") {
        let sizes = try await sizes(index.client)
        for (position, container) in shown.enumerated() {
          rows[position].record["Size"] = .init(sizes[container.task.id.rawValue]?.sizeText ?? "-")
        }
        columns.append(("Size", "SIZE"))
      }
      let filters = ["name", "id", "label", "status", "exited", "health", "ancestor", "volume", "network"]
      try list.print(rows, filters: filters, columns: columns)
    }
  }

  private static let columns = [
    ("ID", "CONTAINER ID"), ("Image", "IMAGE"), ("Command", "COMMAND"), ("RunningFor", "CREATED"),
    ("Status", "STATUS"), ("Ports", "PORTS"), ("Names", "NAMES"),
  ]

  /// Measures the files that each container has written, by task id.
  private func sizes(_ client: WarrenClient) async throws -> [String: [DiskItem]] {
    let reports = try await client.measureDisks(DiskQuery(containersOnly: true))
    try MeasurementGaps.report(in: reports)
    return Dictionary(grouping: reports.flatMap(\.items).map(DiskItem.init(wire:)), by: \.id)
  }

  /// The task's id is part of the name only for a filter that names the task. Otherwise `name=db` would also select a
  /// container whose random id has these letters.
  private func swarmNames(of task: ClusterTask) -> [String] {
    guard task.isOfSwarmService else { return [] }
    return [list.filter.contains { $0.contains(task.displayName) } ? task.swarmName : "\(task.displayName)."]
  }

  private func row(_ container: ProjectContainer, isAway: Bool) -> ListOptions.Row {
    let task = container.task
    let attributes = [
      "name": ([container.name] + swarmNames(of: task)).flatMap { [$0, "/\($0)"] }, "id": [task.id.rawValue],
      "label": container.labels.labelAttributes, "status": isAway ? [] : [container.state.rawValue],
      "exited": container.state == .exited ? ["\(container.exitCode)"] : [],
      "health": isAway ? [] : [container.health.isEmpty ? "none" : container.health],
      "ancestor": [task.spec.container.image], "network": task.spec.memberships.map(\.name),
      "volume": task.volumes.flatMap { [$0.name, $0.target] },
    ]
    return .init(record: container.record(truncates: !list.noTrunc, isNodeDown: isAway), attributes: attributes)
  }
}
