package import ClusterModel

extension ClusterVolume {
  private static let globalLabel = "io.warren.volume.global"

  /// Whether a global service was the last to mount the volume. The name does not always show this, because the volume
  /// on the service's first node has no `@NODE` suffix. The label remains after the service is deleted.
  package var isOfGlobalService: Bool {
    get { labels[Self.globalLabel] != nil }
    set { labels[Self.globalLabel] = newValue ? "true" : nil }
  }
}

extension ClusterService {
  /// The slots that have data. A service scaled to zero counts as having slot 1, and a global service has slot 0.
  package var dataSlots: ClosedRange<Int> { spec.mode.replicas.map { 1...max($0, 1) } ?? 0...0 }

  package var slots: [DataSlot] { dataSlots.map { DataSlot(self, $0) } }

  /// Whether the service has pins although the records of its paths keep the slots on their nodes.
  package var hasRedundantPins: Bool { !pins.isEmpty && spec.task.pinsSlots && !spec.task.needsPins }

  /// During a rollout, the named volumes of the previous revision, which a rollback would need.
  var previousVolumes: [Mount] { isRolling ? rollout.flatMap { template(of: $0.from) }?.namedVolumes ?? [] : [] }

  package var volumeSources: [String] { (spec.task.namedVolumes + previousVolumes).map(\.source) }

  /// Whether the service's next task may have an anonymous volume at `target`. Managers learn an image's `VOLUME` paths
  /// only from the reports of its tasks.
  /// - Parameter tasks: the service's own tasks.
  package func mayMount(anonymousVolume target: String, after tasks: [ClusterTask]) -> Bool {
    let container = spec.task.container
    if container.mount(at: target) != nil { return true }
    let ofImage = tasks.lazy.filter {
      $0.spec.container.image == container.image && $0.status.hasMountedVolumes
        && $0.spec.container.mount(at: target) == nil && !$0.spec.container.covers(target)
    }
    if !ofImage.isEmpty { return ofImage.contains { $0.status.anonymousVolumes.contains(target) } }
    return !revisions.contains { $0.task.container.mount(at: target)?.isAnonymousVolume == true }
  }

  /// The lower-case names of the slot's named volumes, without those whose name depends on the node or the task.
  package func volumeNames(ofSlot slot: Int) -> [String] {
    let template = TaskTemplate(service: id, name: spec.name, slot: slot)
    return Set(volumeSources.compactMap { template.resolve($0)?.lowercased() }).sorted()
  }
}
