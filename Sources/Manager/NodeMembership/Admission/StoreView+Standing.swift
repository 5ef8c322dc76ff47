import ClusterModel
package import ClusterSecurity
package import ClusterStore

extension StoreView {
  /// What it says of those who hold certificates.
  package var standing: Standing {
    Standing(
      revoked: cluster?.revoked ?? [], removedKeys: cluster?.removedKeys ?? [], restoration: cluster?.restoration
    ) {
      node($0).map(Standing.Node.init)
    }
  }
}
