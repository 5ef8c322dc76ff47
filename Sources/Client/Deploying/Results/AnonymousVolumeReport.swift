import ClientKit
import ClusterModel
import WarrenAPI
import WarrenProto

/// Builds notes about a service's anonymous volumes: the paths that use one, and old volumes that are no longer used.
/// It needs running tasks, because only a node that has the image knows the image's `VOLUME` paths.
struct AnonymousVolumeReport {
  private let spec: Warren_V1_ServiceSpec
  private let paths: [String]
  private let hasStarted: Bool
  /// Whether the tasks keep their data when they are replaced, by staying on one node or by having a standby copy.
  private let isPinned: Bool

  /// - Parameter tasks: the service's current tasks.
  init(_ spec: Warren_V1_ServiceSpec, tasks: [Warren_V1_Task]) {
    self.spec = spec
    paths = Set(tasks.flatMap(\.status.anonymousVolumes)).sorted()
    hasStarted = tasks.contains { $0.status.state == .running }
    let asksForStandby = !spec.standbys.isEmpty || spec.hasDefaultStandby
    isPinned = spec.task.pin || asksForStandby || tasks.flatMap(\.volumes).contains(where: \.pins)
  }

  var notes: [String] {
    var notes: [String] = []
    if let first = paths.first, !isPinned, spec.replicated.replicas > 1, !spec.disposable {
      let isOfStack = spec.labels[ServiceSpec.stackLabel] != nil
      let advice = isOfStack ? "a named volume at \(first)" : "a named volume (--mount NAME:\(first)) or --pin"
      notes.append(
        "\(spec.name) keeps \(paths.joined(separator: ", ")) in anonymous volumes, "
          + "which a replica leaves behind if its node is lost; "
          + "\(advice) keeps it with its data")
    }
    let mounts = spec.task.container.mounts.filter { !$0.source.isEmpty && !$0.readOnly }
    for path in paths {
      let below = mounts.map(\.target.normalisedPath).filter { $0 != path && $0.isWithin(path) }
      if below.isEmpty { continue }
      notes.append(
        "\(spec.name) mounts \(below.joined(separator: ", ")) below \(path), and the rest of \(path) is in an "
          + "anonymous volume; to keep all of it under a name, mount \(path) itself")
    }
    return notes
  }

  /// - Parameter volumes: the service's anonymous volumes.
  func warnings(about volumes: [Warren_V1_Volume]) -> [String] {
    guard hasStarted, !spec.disposable else { return [] }
    let named = Set(spec.task.container.mounts.map(\.source))
    return volumes.filter { $0.hasData_p && !paths.contains($0.owner.target) && !named.contains($0.name) }.map {
      "\(spec.name) no longer mounts the data that it had at \($0.owner.target); that stays in the anonymous volume "
        + "\($0.name) on node \($0.nodeID); to use it, mount it by name: \($0.name):\($0.owner.target)"
    }
  }
}
