package import ClusterModel

/// Keeps one transaction within the size limit of a Raft entry, by estimating the size of each object. The first `take`
/// always succeeds, so that every transaction makes progress.
package struct TransactionBudget {
  private(set) var remaining: Int
  /// Whether some object did not fit, so that another transaction is needed.
  package private(set) var isExhausted = false
  private var isUntouched = true

  package init(bytes: Int) { remaining = bytes }

  /// Charges one task to the budget. Returns false if it does not fit.
  package mutating func take(_ task: ClusterTask) -> Bool { take(Self.size(of: task)) }

  /// Charges a service, with its earlier revisions, to the budget. Returns false if it does not fit.
  package mutating func take(_ service: ClusterService) -> Bool { take(Self.size(of: service)) }

  /// Charges all of these objects, or none of them. Returns false if they do not fit together.
  package mutating func take(_ task: ClusterTask?, volumes: [ClusterVolume], service: ClusterService?) -> Bool {
    let size = volumes.reduce(0) { $0 + Self.size(of: $1) }
    let total = size + (task.map(Self.size) ?? 0) + (service.map(Self.size) ?? 0)
    return total == 0 || take(total)
  }

  private static func size(of task: ClusterTask) -> Int {
    (task.volumes + task.paths).reduce(task.spec.approximateBytes + task.status.approximateBytes + 512) {
      $0 + size(of: $1.options) + 2 * $1.path.utf8.count + ($1.note.map { 2 * size(of: $0.key) } ?? 0)
    }
  }

  /// The size of a volume's record plus one binding of it.
  private static func size(of volume: ClusterVolume) -> Int {
    let labels = volume.labels.reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count + 8 }
    let users = volume.lastUsers.reduce(0) { $0 + $1.service.utf8.count + $1.stack.utf8.count + 12 }
    let keys = volume.keys?.keys.reduce(0) { $0 + size(of: $1) } ?? 0
    return 2 * size(of: volume.options) + 5 * volume.path.utf8.count + labels + users + keys
  }

  /// The size of a key with its counter.
  private static func size(of key: DataKey) -> Int {
    key.scope.utf8.count + key.name.utf8.count + 32
  }

  private static func size(of service: ClusterService) -> Int {
    service.revisions.reduce(service.spec.task.approximateBytes + 4096) { $0 + $1.task.approximateBytes + 512 }
      + service.pins.count * 72
  }

  /// The size of the options, plus an allowance for the other fields of their volume or binding.
  private static func size(of options: VolumeOptions) -> Int {
    options.values.values.reduce(512 + options.sealed.count) { $0 + $1.utf8.count }
  }

  /// Charges one removal to the budget. Returns false if it does not fit.
  package mutating func takeRemoval() -> Bool { take(64) }

  private mutating func take(_ size: Int) -> Bool {
    if !isUntouched, size > remaining {
      isExhausted = true
      return false
    }
    isUntouched = false
    remaining -= size
    return true
  }
}
