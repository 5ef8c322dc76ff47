package import ClusterModel
import Crypto

/// The ids and names of containers and their images.
extension DockerDocuments {
  /// A monitor gets 64 hexadecimal digits, because some refuse any other id.
  package func id(of task: ClusterTask) -> String { isForMonitor ? Self.hash(task.id.rawValue) : task.id.rawValue }

  package func name(of task: ClusterTask) -> String {
    (isForMonitor ? composeName(of: task) : statedName(of: task)) ?? task.swarmName
  }

  /// The names that a list shows. A monitor's rules may name a container as a proxy sees it, so that name is among them.
  func names(of task: ClusterTask) -> [String] {
    [name(of: task), composeName(of: task), statedName(of: task) ?? task.swarmName].compactMap(\.self)
      .distinct(by: \.self)
  }

  /// The tasks that a request can mean by this name or prefix of an id, with the best kind of match that any has.
  package func tasks(matching text: String) -> [ClusterTask] {
    let all = catalog.tasks
    let named = all.filter { names(of: $0).contains(text) }
    if !named.isEmpty { return named }
    let prefixed = all.filter { $0.id.rawValue.hasPrefix(text) || id(of: $0).hasPrefix(text) }
    return prefixed.count == 1 ? prefixed : []
  }

  /// The image's digest. A stand-in is needed while the node has not reported one, because clients look every id up.
  func imageID(of task: ClusterTask) -> String {
    task.status.imageDigest.isEmpty ? Self.standInID(of: task) : task.status.imageDigest
  }

  /// The image of a container, by its name or id: https://docs.docker.com/reference/api/engine/version/v1.44/#tag/Image
  package func image(_ text: String) -> [String: Any]? {
    let ids = [text, "sha256:\(text)"]
    let users = catalog.tasks.filter {
      $0.spec.container.image == text || ids.contains($0.status.imageDigest) || ids.contains(Self.standInID(of: $0))
    }
    guard let first = users.first else { return nil }
    let names = Set(users.map { $0.spec.container.image.prefix { $0 != "@" } })
    let tags = names.map { $0.split(separator: "/").last?.contains(":") == true ? "\($0)" : "\($0):latest" }
    return ["Id": imageID(of: first), "RepoTags": tags.sorted()]
  }

  /// The container's `container_name` or `--name`. Only the first replica gets it.
  private func statedName(of task: ClusterTask) -> String? {
    if task.isOneOff { return task.spec.container.labels[ServiceSpec.containerNameLabel] }
    return task.slot == 1 && holdsName(task) ? catalog.service(task.serviceID)?.spec.containerName : nil
  }

  private func composeName(of task: ClusterTask) -> String? {
    guard task.isOneOff || holdsName(task) else { return nil }
    let service = catalog.service(task.serviceID)?.spec
    let project = service?.stack ?? task.spec.container.labels[ServiceSpec.stackLabel] ?? ""
    return task.composeName(project: project, stated: service?.containerName)
  }

  /// A replaced task leaves its name to its successor once it has ended.
  private func holdsName(_ task: ClusterTask) -> Bool { task.isMeantToRun || !task.status.state.isTerminal }

  private static func standInID(of task: ClusterTask) -> String { "sha256:\(hash(task.spec.container.image))" }

  private static func hash(_ text: String) -> String {
    SHA256.hash(data: Array(text.utf8)).map { String(Int($0) + 256, radix: 16).dropFirst() }.joined()
  }
}
