package import ClusterModel

/// Changes to the store being decided on: reads see what was put before. A value: a copy from before undoes what came
/// after it.
package protocol ReconcilerTransaction {
  associatedtype Nodes: Sequence<ClusterNode>
  associatedtype Tasks: Sequence<ClusterTask>
  associatedtype Services: Sequence<ClusterService>
  associatedtype Volumes: Sequence<ClusterVolume>

  var nodes: Nodes { get }
  var tasks: Tasks { get }
  var services: Services { get }
  var volumes: Volumes { get }
  /// After a restore, until the records of data have been compared with the nodes' disks.
  var isVerifyingData: Bool { get }
  /// Whether the services that have to stop before this one are gone.
  func mayDelete(_ service: ClusterService) -> Bool
  func service(_ id: ServiceID) -> ClusterService?
  func tasks(ofService id: ServiceID) -> [ClusterTask]
  func runs(ofService id: ServiceID) -> [ClusterTask]
  /// Whether all is up, or complete, that has to be before the service gets its first tasks or is updated.
  func mayStart(_ service: ClusterService) -> Bool
  /// Whether it is the service's turn to be stopped, started or restarted.
  func mayApplyControl(of service: ClusterService) -> Bool

  mutating func put(_ service: ClusterService) throws
  mutating func put(_ task: ClusterTask) throws
  mutating func put(_ volume: ClusterVolume) throws
  mutating func remove(_ service: ClusterService) throws
  mutating func remove(_ task: ClusterTask) throws
  /// The transaction becomes void when the service changes meanwhile.
  mutating func check(_ service: ClusterService) throws
}
