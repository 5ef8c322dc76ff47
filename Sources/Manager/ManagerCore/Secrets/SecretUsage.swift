package import ClusterModel
package import ClusterStore
import OCI

extension StoreView {
  /// - Parameter text: a name, or an id.
  package func findSecret(_ kind: ClusterSecret.Kind, _ text: String) throws(WarrenError) -> ClusterSecret {
    if let secret = secret(kind, named: text) ?? secret(SecretID(text)), secret.kind == kind { return secret }
    throw WarrenError(.notFound, "\(kind.noun) \(text.quoted) does not exist; see: warren \(kind) list")
  }

  package func secret(named object: ObjectName) -> ClusterSecret? {
    object.secretKind.flatMap { secret($0, named: object.name) }
  }

  package func registryLogin(for image: String) -> ClusterSecret? {
    (try? ImageReference(image)).flatMap { secret(.registry, named: $0.loginName) }
  }
}

/// Which secrets and versions are still needed.
package enum SecretUsage {
  /// Maps each secret to the sorted names of the services that use it. This counts a service's current template, its
  /// tasks that are meant to run, and the revision that an unfinished rollout may roll back to.
  package static func secretUsers(in view: StoreView) -> [SecretID: [String]] {
    var users: [SecretID: [String]] = [:]
    for service in view.services where !service.deleting {
      let templates = service.templatesInUse + liveTemplates(of: service, in: view)
      for id in Set(templates.flatMap { $0.container.secretReferences.map(\.reference.secretID) }) {
        users[id, default: []].append(service.spec.name)
      }
    }
    return users.mapValues { $0.sorted() }
  }

  /// The secret values that a task may still be started with, including after a rollback of its service or stack.
  package static func retainedValues(in view: StoreView) -> Set<SecretValue.ID> {
    let templates = view.services.filter { !$0.deleting }.flatMap {
      [$0.spec.task] + $0.revisions.map(\.task) + liveTemplates(of: $0, in: view)
    }
    return valuesOfDeploys(in: view).union(templates.flatMap { $0.container.secretReferences.map(\.reference.valueID) })
  }

  package static func valuesOfDeploys(in view: StoreView) -> Set<SecretValue.ID> {
    let deploys = view.stackDeploys.filter { $0.number > view.stack($0.stack)?.downDeploy ?? 0 }
    return Set(deploys.flatMap(\.secrets).map(\.currentValue))
  }

  /// The templates of other revisions whose tasks are still meant to run.
  private static func liveTemplates(of service: ClusterService, in view: StoreView) -> [TaskSpec] {
    view.tasksAndRuns(ofService: service.id)
      .filter { $0.revision != service.revision && $0.isMeantToRun && !$0.status.state.isTerminal }.map(\.spec)
  }

  /// The names of the certificates whose DNS provider needs the secret.
  package static func certificateNames(using secret: ClusterSecret, in view: StoreView) -> [String] {
    secret.kind == .secret ? view.certificates.filter { $0.dns?.secret == secret.name }.map(\.name) : []
  }
}

extension ClusterService {
  /// The current template, and the template that an unfinished rollout may return to.
  var templatesInUse: [TaskSpec] {
    guard isRolling, let rollout, let previous = template(of: rollout.from) else { return [spec.task] }
    return [spec.task, previous]
  }
}

extension SecretSealer {
  package func login(for image: String, in view: StoreView) throws -> RegistryLogin? {
    try view.registryLogin(for: image).flatMap { try open($0.currentValue, in: view).login }
  }
}
