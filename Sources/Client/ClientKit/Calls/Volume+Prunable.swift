import ClusterModel
package import WarrenProto

extension Warren_V1_Volume {
  package func isPrunable(includingNamed: Bool) -> Bool {
    services.isEmpty && path.isEmpty && !hasOrigin && (includingNamed || hasOwner) && !hasSuperseded
      && labels[ClusterVolume.promotedLabel] == nil
  }
}
