/// Indexes the references between a Compose file's services, so that no service has to search the others.
struct ComposeSiblings {
  /// The name that each enabled service has in the cluster, by the service's key in the file.
  private(set) var namesByKey: [String: String] = [:]
  private(set) var namesByContainerName: [String: String] = [:]
  /// The `hostname` of each service, by the service's name in the cluster.
  private(set) var hostnames: [String: String] = [:]
  /// The aliases that other services' `links` give to each service, by the service's key.
  private(set) var linkAliases: [String: [String]] = [:]
  /// The keys of the services that another service waits for with `service_completed_successfully`.
  private(set) var awaitedJobs: Set<String> = []
  /// The keys of all services, including those whose profiles are not selected.
  let allKeys: Set<String>
  /// Whether `links` and `depends_on` together form a cycle.
  let linksFormCycle: Bool

  init(_ enabled: [ComposeService], allKeys: Set<String>) {
    self.allKeys = allKeys
    let edges = enabled.map { ($0.key, $0.links.map(\.service) + $0.dependencies.map(\.name)) }
    linksFormCycle = DependencyCycle.member(among: enabled.map(\.key), edges: Dictionary(edges) { $1 }) != nil
    for service in enabled {
      namesByKey[service.key] = service.spec.name
      hostnames[service.spec.name] = service.spec.task.container.hostname
      if !service.containerName.isEmpty, namesByContainerName[service.containerName] == nil {
        namesByContainerName[service.containerName] = service.spec.name
      }
      for link in service.links { linkAliases[link.service, default: []].append(link.alias) }
      awaitedJobs.formUnion(service.dependencies.filter { $0.condition == .completed }.map(\.name))
    }
  }
}
