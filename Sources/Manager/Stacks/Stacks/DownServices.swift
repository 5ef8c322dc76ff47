package import ClusterModel
package import ClusterStore
import ManagerCore
import OCI

/// The rules for what a stack remembers of the services that `compose down` deletes: their addresses and images, and the
/// stack's history. Any other deletion forgets.
package enum DownServices {
  /// Call this in the transaction that begins to delete the services.
  package static func remember(_ services: [ClusterService], now: Timestamp, in transaction: inout StoreTransaction)
    throws
  {
    guard var stack = services.first?.spec.stack.flatMap(transaction.view.stack) else { return }
    try DeployHistory.settleCurrentDeploy(of: &stack, in: &transaction)
    let leaving = services.filter { !$0.deleting && !$0.isDormant }.map { service in
      DownService(
        name: service.spec.name, since: now, virtualIP: service.virtualIP, image: service.spec.task.container.image,
        digest: service.pulledDigest.isEmpty ? service.imageDigest : service.pulledDigest)
    }
    stack.downServices = (leaving + stack.downServices).distinct(by: \.name).sorted(on: \.name)
    try transaction.put(stack)
  }

  /// Forgets these services. A stack that has no other service then loses its history too.
  package static func forget(
    ofStack name: String?, in transaction: inout StoreTransaction, where isForgotten: (DownService) -> Bool
  ) throws {
    guard var stack = name.flatMap(transaction.view.stack), stack.downServices.contains(where: isForgotten) else {
      return
    }
    stack.downServices.removeAll(where: isForgotten)
    if stack.downServices.isEmpty, transaction.view.services(ofStack: stack.name).isEmpty {
      try DeployHistory.dropDeploys(stack.deploys, of: &stack, in: &transaction)
    }
    try transaction.put(stack)
  }

  /// Lets a pull, a load or a removal of an image win over the digest that a down service ran.
  /// - Parameters:
  ///   - digest: the one that the name has now; nil if the image was removed.
  ///   - stacks: the only stacks to change; nil for all.
  package static func noteMove(
    of image: String, to digest: String?, inStacks stacks: Set<String>?, in transaction: inout StoreTransaction
  ) throws {
    guard let reference = try? ImageReference(image) else { return }
    for old in transaction.view.stacks where stacks?.contains(old.name) ?? true {
      var stack = old
      for (index, service) in old.downServices.enumerated() where (try? ImageReference(service.image)) == reference {
        stack.downServices[index].digest = digest
      }
      if stack != old { try transaction.put(stack) }
    }
  }
}
