package import ClusterModel

/// Keeps one transaction within what the log takes as one command.
package struct TransactionBudget {
  private(set) var remaining: Int
  /// Something did not fit: there is more to do in a further transaction.
  package private(set) var isExhausted = false
  private var isUntouched = true

  package init(bytes: Int) { remaining = bytes }

  /// Whether one more task fits; the first always does.
  package mutating func take(_ task: ClusterTask) -> Bool { take(Self.size(of: task)) }

  /// Whether a service fits, with the templates that it had; the first always does.
  package mutating func take(_ service: ClusterService) -> Bool { take(Self.size(of: service)) }

  /// Whether all of these fit together; the first always does.
  package mutating func take(_ task: ClusterTask?, volumes: [ClusterVolume], service: ClusterService?) -> Bool {
    let size = volumes.reduce(0) { $0 + Self.size(of: $1) }
    let total = size + (task.map(Self.size) ?? 0) + (service.map(Self.size) ?? 0)
    return total == 0 || take(total)
  }

  private static func size(of task: ClusterTask) -> Int {
    (task.volumes + task.paths).reduce(task.spec.approximateBytes + task.status.approximateBytes + 512) {
      $0 + size(of: $1.options) + 2 * $1.path.utf8.count
    }
  }

  /// With a binding of it.
  private static func size(of volume: ClusterVolume) -> Int {
    let labels = volume.labels.reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count + 8 }
    let users = volume.lastUsers.reduce(0) { $0 + $1.service.utf8.count + $1.stack.utf8.count + 12 }
    return 2 * size(of: volume.options) + 4 * volume.path.utf8.count + labels + users
  }

  private static func size(of service: ClusterService) -> Int {
    service.revisions.reduce(service.spec.task.approximateBytes + 4096) { $0 + $1.task.approximateBytes + 512 }
      + service.pins.count * 72
  }

  /// With the rest of a volume or a binding.
  private static func size(of options: VolumeOptions) -> Int {
    options.values.values.reduce(512 + options.sealed.count) { $0 + $1.utf8.count }
  }

  /// Whether one more removal fits; the first always does.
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
