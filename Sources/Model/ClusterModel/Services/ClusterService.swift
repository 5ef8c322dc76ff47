/// A service that the user has declared: an image, a number of replicas, and their policies.
///
/// The prefix in `ClusterService`, `ClusterTask` and `ClusterNode` avoids a clash with `Service` of
/// swift-service-lifecycle and with Swift's `Task`.
@usableFromInline
package struct ClusterService: Hashable, Sendable, Identifiable {
  @usableFromInline package var id: ServiceID
  package var meta = Meta()
  @usableFromInline var boxedSpec: Box<ServiceSpec>
  @inlinable package var spec: ServiceSpec {
    get { boxedSpec.value }
    set { boxedSpec = Box(newValue) }
  }
  /// The number of the current task template. A new template gets the next number, and each task carries the revision
  /// that it was created from.
  package var revision: UInt64 = 1
  /// Whether deletion has been requested. The service is removed once its last task is gone.
  package var deleting = false
  /// The service's earlier templates, with the most recently used one last.
  package var revisions: [ServiceRevision] = []
  /// The latest rollout, finished or not. Nil if the template has never changed.
  package var rollout: Rollout?
  /// Whether the service was created with `startsAfter` or `preStart`, and has not started yet. It starts once the
  /// services in `startsAfter` are up.
  package var waitsToStart = false
  /// For each revision, the digest of the image that its first task ran. The revision's later tasks use the same image.
  package var imageDigests: [UInt64: String] = [:]
  /// The address that the service's name resolves to. It never changes. Nil until the cluster network is on.
  package var virtualIP: IPv4Address?
  /// The node that each replica is pinned to, by slot number. Used only if the task template asks for pinning.
  package var pins: [Int: NodeID] = [:]
  /// The jobs that the service's revisions still wait for.
  package var awaitedJobs: [AwaitedJob] = []
  /// The revisions that get no task until their `preStart` steps have completed.
  package var unpreparedRevisions: Set<UInt64> = []
  /// Compose's labels for the directory and the files of the service's last deploy. They are not in the spec, so that a
  /// deploy of the same files from another place changes nothing.
  package var projectLabels: [String: String] = [:]
  package var control = ServiceControl()
  /// The stop, start or restart request that is in effect for the tasks. A new request waits in `control`, and is
  /// copied here when the dependency order of the services allows it.
  package var appliedControl = ServiceControl()
  /// The digest of a newly pulled or loaded image for the service's tag, which the next deploy rolls out. Empty if it
  /// is the same as the running digest.
  package var pulledDigest = ""
  package var scheduleState = ScheduleState()
  /// The preferred node for the first replica. Set for a port on one host address, and by `docker -H`.
  package var portNode: NodeID?
  /// A node that has the service's pulled image and none of its tasks. A task that loses its node prefers this one,
  /// since the registry may refuse the image by then: a login from a CI job soon expires.
  package var spareImageNode: NodeID?
  /// Whether the service is in a project and serves nothing, so that it is a script or a scheduler. See `Scripts`.
  package var isScript = false
  /// Whether the ingress serves the service's private host names only to private clients. False for a service that was
  /// last deployed by 0.8.0 or earlier.
  package var guardsPrivateNames = false
  package var unknown = UnknownFields()

  package init(id: ServiceID, spec: ServiceSpec) {
    self.id = id
    boxedSpec = Box(spec)
    waitsToStart = !spec.startsAfter.isEmpty || !spec.task.container.options.preStart.isEmpty
  }

  package var isMeantToRun: Bool { !deleting && !control.isStopped && spec.mode.replicas != 0 }
}
