import ClusterModel
package import ClusterSecurity
package import ClusterStore

extension StoreView {
  /// The stored facts that decide whether a certificate is still accepted: revocations, removed keys and nodes.
  package var standing: Standing {
    Standing(
      revoked: cluster?.revoked ?? [], removedKeys: cluster?.removedKeys ?? [], restoration: cluster?.restoration
    ) {
      node($0).map(Standing.Node.init)
    }
  }
}
