import ClusterModel
package import ClusterStore
import DataRules

/// Finds the services of a project that serve nothing. Such a container is a script or a scheduler, which may do harm
/// if it runs twice. A server is the opposite: it should come back after a crash, and be updated without a gap.
///
/// The result is not part of the template, so that a new dependant, host name or standby replaces no container.
package enum Scripts {
  package static func mark(inStack name: String?, in transaction: inout StoreTransaction) throws {
    let view = transaction.view
    guard let name, view.stack(name)?.isProject == true else { return }
    let services = view.services(ofStack: name).filter { !$0.deleting }
    let needed = Set(services.flatMap { $0.spec.startsAfter + [$0.spec.task.networkOf] })
    let mounts = MountResolver(view)
    for var service in services {
      let isScript = !needed.contains(service.spec.name) && !listens(service.spec) && !hasStandby(service, mounts)
      if isScript == service.isScript { continue }
      service.isScript = isScript
      try transaction.put(service)
    }
  }

  private static func listens(_ spec: ServiceSpec) -> Bool {
    !spec.task.ports.isEmpty || !spec.task.container.options.exposedPorts.isEmpty || !spec.publishedNames.isEmpty
      || spec.labels.contains { $0.key.lowercased().hasPrefix("traefik.") && $0.value != "false" }
  }

  private static func hasStandby(_ service: ClusterService, _ mounts: MountResolver) -> Bool {
    // A new volume has no record yet, so the declaration counts too.
    let isDeclared = service.spec.defaultStandby != nil
    return !service.spec.standbys.isEmpty
      || mounts.data(of: service).contains { $0.isWritten && (isDeclared || $0.record.standby != nil) }
  }
}
