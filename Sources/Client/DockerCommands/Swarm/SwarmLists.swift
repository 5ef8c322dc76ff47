import ClusterModel
import DockerObjects
import Foundation
import SwiftProtobuf

/// Docker's tables of Swarm's objects: https://docs.docker.com/reference/cli/docker/service/ls/#format
extension ListOptions {
  private typealias Record = Google_Protobuf_Struct

  /// Whether the rows are for people, and may have marks beside their values.
  var isTable: Bool { format == "table" ? !quiet : format.hasPrefix("table") }

  /// Applies the filters, and returns the objects in the order of their names.
  func objects(among documents: [DockerDocument]) throws -> [Google_Protobuf_Struct] {
    let filters = Filters(Dictionary(grouping: filter.map(\.keyAndValue), by: \.key).mapValues { $0.map(\.value) })
    do {
      return try filters.apply(to: documents)
        .sorted { $0.name.compare($1.name, options: .numeric) == .orderedAscending }
        .map { try Record(document: $0.body()) }
    } catch let error as Filters.Invalid {
      throw WarrenError(.invalidArgument, "\(error.message); use the filters of the same command of Swarm")
    }
  }

  /// Unlike `docker ps`, Swarm's lists prefer `--format` to `--quiet`.
  func print(swarm records: [Google_Protobuf_Struct], columns: KeyValuePairs<String, String>) throws {
    var list = self
    if format != "table" { list.quiet = false }
    try list.print(records: records, columns: columns.map { ($0.key, $0.value) })
  }

  func print(services: [DockerDocument]) throws {
    let records = try objects(among: services).map { service in
      let counts = ["RunningTasks", "DesiredTasks"].map { "\(Int(service.at("ServiceStatus", $0).numberValue))" }
      return Record(texts: [
        "ID": service.at("ID").stringValue, "Name": service.at("Spec", "Name").stringValue,
        "Mode": service.at("Spec", "Mode", "Global").kind == nil ? "replicated" : "global",
        "Replicas": counts.joined(separator: "/"), "Image": image(of: service.at("Spec", "TaskTemplate")),
        "Ports": Self.ports(service.at("Endpoint", "Ports")).joined(separator: ", "),
      ])
    }
    try print(
      swarm: records,
      columns: ["ID": "ID", "Name": "NAME", "Mode": "MODE", "Replicas": "REPLICAS", "Image": "IMAGE", "Ports": "PORTS"])
  }

  /// Prints the selected tasks by replica, with each one's current task before its history.
  func print(tasksOf workload: DockerDocuments, in cluster: SwarmCluster, where isShown: (ClusterTask) -> Bool) throws {
    let objects = try objects(among: workload.tasks).indexed { $0.at("ID").stringValue }
    let tasks = workload.catalog.tasks.filter(isShown).sorted {
      // Each run of a job has a name of its own, and the latest one comes first.
      let names = [$0, $1].map { $0.run == nil ? $0.displayName : "" }
      return ($0.serviceName, $0.slot, names[0], $0.isMeantToRun ? 0 : 1, $1.meta.createdAt)
        < ($1.serviceName, $1.slot, names[1], $1.isMeantToRun ? 0 : 1, $0.meta.createdAt)
    }
    var named: Set<String> = []
    let records = tasks.compactMap { task -> Record? in
      guard let object = objects[task.id.rawValue] else { return nil }
      let isHistory = !named.insert(task.displayName).inserted && isTable
      let age = (Timestamp.now - task.status.since).dockerText.lowercased()
      var error = object.at("Status", "Err").stringValue
      if !noTrunc, error.count > 30 { error = error.prefix(29) + "…" }
      return Record(texts: [
        "ID": task.id.rawValue, "Name": (isHistory ? #" \_ "# : "") + task.displayName,
        "Image": image(of: object.at("Spec")), "Node": cluster.hostname(of: task.nodeID?.rawValue ?? ""),
        "DesiredState": object.at("DesiredState").stringValue.capitalizedFirst,
        "CurrentState": "\(object.at("Status", "State").stringValue.capitalizedFirst) \(age) ago",
        "Error": error.isEmpty ? "" : "\"\(error)\"",
        "Ports": Self.ports(object.at("Status", "PortStatus", "Ports")).joined(separator: ","),
      ])
    }
    try print(
      swarm: records,
      columns: [
        "ID": "ID", "Name": "NAME", "Image": "IMAGE", "Node": "NODE", "DesiredState": "DESIRED STATE",
        "CurrentState": "CURRENT STATE", "Error": "ERROR", "Ports": "PORTS",
      ])
  }

  /// The image of a task template, with the default tag and without the digest that its tag is pinned to.
  private func image(of template: Google_Protobuf_Value) -> String {
    let image = template.structValue.at("ContainerSpec", "Image").stringValue
    let name = image.prefix { $0 != "@" }
    return name.split(separator: "/").last?.contains(":") == true ? String(name) : "\(name):latest"
  }

  private static func ports(_ list: Google_Protobuf_Value) -> [String] {
    list.listValue.values.map(\.structValue).map { port in
      let numbers = ["PublishedPort", "TargetPort"].map { "\(Int(port.at($0).numberValue))" }
      return "*:\(numbers.joined(separator: "->"))/\(port.at("Protocol").stringValue)"
    }
  }
}

extension Google_Protobuf_Struct {
  /// The value below these keys. It has no `kind` if a key is missing.
  func at(_ keys: String...) -> Google_Protobuf_Value {
    keys.reduce(Google_Protobuf_Value(structValue: self)) { $0.structValue[$1] ?? Google_Protobuf_Value() }
  }
}
