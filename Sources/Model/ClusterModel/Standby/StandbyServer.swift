/// The PostgreSQL server that a standby's node runs in recovery. See docs/design/wal.md.
package struct StandbyServer: Hashable, Sendable {
  package var serviceName: String
  package var slot: Int
  /// The service's spec without a network, reservations, hooks, checks, devices or privileges. Its only writable mount
  /// that is no tmpfs, and its only one of a volume, is the data.
  package var spec: TaskSpec

  package init(serviceName: String, slot: Int, spec: TaskSpec) {
    self.serviceName = serviceName
    self.slot = slot
    self.spec = spec
  }

  /// - Parameters:
  ///   - target: where the task mounts the data.
  ///   - subpath: the part of the data that it mounts there.
  package init(of task: ClusterTask, target: String, subpath: String) {
    var container = task.spec.container
    var data = Mount(kind: .volume, target: target)
    data.subpath = subpath
    container.mounts = container.mounts.filter { $0.kind == .tmpfs || $0.kind == .bind && $0.readOnly } + [data]
    container.devices = []
    container.capAdd = []
    container.labels = [:]
    container.options = ContainerOptions()
    container.options.groups = task.spec.container.options.groups
    container.options.unsetEnv = task.spec.container.options.unsetEnv
    container.options.shmBytes = task.spec.container.options.shmBytes
    container.options.securityOptions = task.spec.container.options.securityOptions
    self.init(serviceName: task.serviceName, slot: task.slot, spec: TaskSpec(container: container))
    spec.network = .none
    spec.limits = task.spec.limits
    spec.pidsLimit = task.spec.pidsLimit
  }
}
