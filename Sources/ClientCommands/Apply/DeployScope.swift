import ClusterModel
import Manifests
import WarrenProto

/// The part of a stack that `compose up` deploys, and how. Pure.
///
/// The whole file is adapted first, so that a service gets the same spec whichever others are deployed with it.
struct DeployScope {
  var names: Set<String>
  /// Their tasks are replaced even if nothing has changed.
  var recreated: Set<String> = []
  /// No deployed service gets another template.
  var keepsTemplates = false
  var starts = true
  /// A new service does not wait for dependencies outside the scope, which may be stopped.
  var skipsDependencies = false
  var reportsOrphans = true
  /// Volumes of the file that are needed although no service in the scope mounts them.
  var extraVolumes: Set<String> = []

  func narrow(_ adapted: inout DeployTarget.Adapted, deployed: [String: ClusterService]) {
    var set = adapted.set
    set.services.removeAll { !names.contains($0.spec.name) }
    set.disabledServices = []
    var changing: [String: Int] = [:]
    for (index, service) in set.services.enumerated() {
      if skipsDependencies, deployed[service.spec.name]?.waitsToStart != false {
        for list in [\ServiceSpec.startsAfter, \.startsAfterStart, \.startsAfterCompletion] {
          set.services[index].spec[keyPath: list].removeAll { !names.contains($0) }
        }
      }
      if keepsTemplates, let old = deployed[service.spec.name] {
        set.services[index].spec.task = old.spec.task
      } else {
        changing[service.spec.name] = index
      }
    }
    adapted.paths = adapted.paths.compactMap { path in
      guard let index = changing[path.serviceName] else { return nil }
      var path = path
      path.service = index
      return path
    }
    if changing.count < adapted.set.services.count {
      keepResources(of: changing.values.map { set.services[$0].spec.task }, in: &set)
    }
    adapted.set = set
  }

  /// A new value of a secret would roll the services outside the scope that use it.
  private func keepResources(of tasks: [TaskSpec], in set: inout DocumentSet) {
    let networks = Set(tasks.flatMap(\.networks).map(\.name))
    let volumes = extraVolumes.union(tasks.flatMap(\.namedVolumes).map(\.source))
    let secrets = Set(tasks.flatMap(\.container.secretReferences).map(\.reference.name))
    let all = networks.union(volumes).union(secrets)
    set.networks.removeAll { !networks.contains($0.name) }
    set.volumes.removeAll { !volumes.contains($0.name) }
    set.secrets.removeAll { !secrets.contains($0.name) }
    set.externals.removeAll { !all.contains($0.name) }
  }

  func mark(_ request: inout Warren_V1_ApplyServicesRequest, of declared: DocumentSet) {
    // An inactive service is no orphan, and does not take a pulled image.
    let inactive = declared.services.map(\.spec.name).filter { keepsTemplates || !names.contains($0) }
    request.inactiveServices = declared.disabledServices + inactive
    for (index, change) in request.changes.enumerated() {
      request.changes[index].recreate = recreated.contains(change.spec.name)
      request.changes[index].noStart = !starts
    }
  }
}
