package import ClusterModel
package import ClusterStore
import OCI

extension StoreView {
  /// Nil if its image comes from a registry.
  package func imageRecord(of service: ClusterService) -> ImageRecord? {
    if images.isEmpty { return nil }
    return (try? ImageReference(service.spec.task.container.image)).flatMap { images[Identifier($0.description)] }
  }

  /// The last check of the service's image, unless the service has had another image since.
  package func imageCheck(of service: ClusterService) -> ImageCheck? {
    service.spec.stack.flatMap(stack)?.imageChecks.first {
      $0.service == service.spec.name && $0.image == service.spec.task.container.image
        && $0.runningDigest == service.imageDigest ?? ""
    }
  }

  /// The nodes that may be asked for a copy of an image.
  ///
  /// Without a record, as for an image that 0.2.0 has loaded, those are the managers: root on a manager is an
  /// administrator. While an old manager prevents records, every node is a source, as it is when that manager leads.
  package func imageSources(_ record: ImageRecord?, for destination: NodeID) -> [NodeID] {
    let keepsRecords = supports(.safeguards)
    return nodes.filter { node in
      guard node.id != destination, node.description.featureLevel >= .stacks else { return false }
      return record?.nodes.contains(node.id) ?? (node.memberID != 0 || !keepsRecords)
    }.map(\.id)
  }
}
