import ClusterModel

/// What the services of a Compose file say about one another, indexed so that no service has to search the others.
struct ComposeSiblings {
  /// The cluster's name of each enabled service, by its key.
  private(set) var namesByKey: [String: String] = [:]
  private(set) var namesByContainerName: [String: String] = [:]
  /// The aliases that `links` give to each key.
  private(set) var linkAliases: [String: [String]] = [:]
  /// The keys that a service waits for with `service_completed_successfully`.
  private(set) var awaitedJobs: Set<String> = []
  /// The services that each key starts after: as in Compose, a link is a dependency too.
  private(set) var startOrder: [String: [String]] = [:]
  /// Includes the services whose profiles are not selected.
  let allKeys: Set<String>

  init(_ enabled: [ComposeService], allKeys: Set<String>) {
    self.allKeys = allKeys
    for service in enabled {
      namesByKey[service.key] = service.spec.name
      if !service.containerName.isEmpty, namesByContainerName[service.containerName] == nil {
        namesByContainerName[service.containerName] = service.spec.name
      }
      for link in service.links { linkAliases[link.service, default: []].append(link.alias) }
      awaitedJobs.formUnion(service.dependencies.filter(\.hasToComplete).map(\.name))
    }
    let stated = Dictionary(enabled.map { ($0.key, $0.dependencies.map(\.name)) }) { first, _ in first }
    for service in enabled {
      let linked = service.links.map(\.service).filter { namesByKey[$0] != nil }
      let all = (stated[service.key, default: []] + linked).keepingLast { $0 }
      startOrder[service.key] = all.count <= StartOrder.mostNames ? all : stated[service.key]
    }
    // Swarm ignores links, so a stack file may have services that link to each other.
    if DependencyCycle.member(among: enabled.map(\.key), edges: startOrder) != nil { startOrder = stated }
  }
}
