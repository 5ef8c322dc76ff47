package import ClusterModel
package import ClusterStore
import ManagerCore

/// A deploy that only pins services to new image digests, and so needs no Compose file.
package enum ImageDeploy {
  /// - Parameters:
  ///   - digests: the new image digest of each service, keyed by service name.
  ///   - restores: for a rollback, the number of the deploy to return to.
  package static func apply(
    _ digests: [String: String], toStack name: String, restores: UInt64? = nil, now: Timestamp,
    in transaction: inout StoreTransaction
  ) throws {
    let before = try transaction.view.findStack(name)
    try before.requireDeployable()
    var ids: [ServiceID] = []
    for (service, digest) in digests.sorted(on: \.key) {
      let old = try transaction.view.findService(service)
      try old.requireChangeable()
      var new = old
      new.restore(old.spec.task, digest: digest, as: restores == nil ? .update : .rollback, at: now)
      // The next `compose up` would otherwise deploy the image of an earlier `compose pull`.
      new.pulledDigest = ""
      try transaction.put(new)
      if restores == nil { try AwaitedJobs.followUpdate(ofJob: old, to: new, in: &transaction) }
      ids.append(new.id)
    }
    for id in ids { try AwaitedJobs.bindJobs(of: id, isUpdated: restores == nil, in: &transaction) }
    try DeployHistory.recordDeploy(ofStack: name, services: ids, pruned: [], restores: restores, in: &transaction)
    guard before.filesDeploy == before.deploys.last else { return }
    var stack = try transaction.view.findStack(name)
    stack.filesDeploy = stack.deploys.last ?? 0
    try transaction.put(stack)
  }
}
