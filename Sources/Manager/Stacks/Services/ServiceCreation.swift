package import ClusterModel
package import ClusterStore
import Ingress
import ManagerCore
import OCI
import Orchestration

package enum ServiceCreation {
  /// Stores a new service, with its addresses, ports and the current versions of its secrets.
  package static func createService(
    id: ServiceID, spec: ServiceSpec, in transaction: inout StoreTransaction
  ) throws -> ClusterService {
    if let other = transaction.view.service(named: spec.name) { throw other.nameIsTaken }
    var service = try NetworkRules.newService(id: id, spec: spec, in: transaction.view)
    service.guardsPrivateNames = spec.mayBePublished
    if let down = transaction.view.downService(spec), down.image == spec.task.container.image {
      service.imageDigests[service.revision] = down.digest
    }
    try NetworkRules.bindNetworks(of: service.spec, service: id, in: &transaction)
    service.spec.task = try SecretRules.bindSecrets(of: service.spec.task, in: &transaction)
    try transaction.put(service)
    return service
  }

  /// Makes a new service's tasks wait for a start, as after `docker create`.
  package static func withholdStart(of service: inout ClusterService, in transaction: inout StoreTransaction) throws {
    service.control.isStopped = true
    service.appliedControl = service.control
    try transaction.put(service)
  }
}

extension ClusterService {
  var nameIsTaken: WarrenError {
    let reason =
      deleting
      ? "still exists; it is being deleted; wait until it is gone, or choose another name"
      : "exists already; names are unique without regard to case; choose another name, or delete it first"
    return WarrenError(.alreadyExists, "service \(spec.name) \(reason)")
  }
}

extension ServiceSpec {
  /// Validates the spec. Only the image's syntax is checked; the worker that pulls it finds out whether it exists.
  package func validate() throws(WarrenError) {
    try validate(checkingImage: Self.checkImage)
    for image in task.container.stepImages { try Self.checkImage(image) }
    if let schedule { _ = try Timetable(schedule) }
    if let schedule = imageUpdates?.schedule { _ = try Timetable(schedule) }
  }

  package static func checkImage(_ text: String) throws(WarrenError) {
    do { _ = try ImageReference(text) } catch { throw WarrenError(.invalidArgument, error.message) }
  }
}
