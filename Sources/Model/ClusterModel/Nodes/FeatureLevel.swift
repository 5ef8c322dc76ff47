/// The set of features that a version of Warren supports. Two rules keep a cluster of mixed versions safe:
///
/// * An object that needs a level is stored only once every manager has that level. From then on, a node below that
///   level cannot be a manager.
/// * A task is placed only on a worker that has the level which the task needs.
package struct FeatureLevel: RawRepresentable, Hashable, Comparable, Sendable {
  package let rawValue: UInt32

  package init(rawValue: UInt32) { self.rawValue = rawValue }

  /// Warren 0.1.0, which reports no level.
  package static let base = FeatureLevel(rawValue: 0)
  package static let secrets = FeatureLevel(rawValue: 1)
  package static let networks = FeatureLevel(rawValue: 2)
  package static let volumes = FeatureLevel(rawValue: 3)
  package static let stacks = FeatureLevel(rawValue: 4)
  package static let operations = FeatureLevel(rawValue: 5)
  package static let dataRecords = FeatureLevel(rawValue: 6)
  package static let compose = FeatureLevel(rawValue: 7)
  package static let commands = FeatureLevel(rawValue: 8)
  package static let safeguards = FeatureLevel(rawValue: 9)
  package static let availability = FeatureLevel(rawValue: 10)
  /// Warren 0.4.0.
  package static let verification = FeatureLevel(rawValue: 11)
  /// Warren 0.5.0.
  package static let resilience = FeatureLevel(rawValue: 12)
  /// The features of Warren 0.6.0.
  package static let operability = FeatureLevel(rawValue: 13)
  /// The features of Warren 0.7.0.
  package static let independence = FeatureLevel(rawValue: 14)
  /// The features of Warren 0.8.0.
  package static let survival = FeatureLevel(rawValue: 15)
  /// The level of this version.
  package static let current = survival

  package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }

  /// The features that this level adds, for use in messages.
  package var features: String {
    switch self {
    case .secrets: "secrets, configs and registry logins"
    case .networks: "networks and mesh ports"
    case .volumes: "volumes and pinned slots"
    case .stacks: "stacks and their options"
    case .operations: "stack history and stored operations"
    case .dataRecords: "records of paths and the trash"
    case .compose: "hooks, fixed addresses and other Compose settings"
    case .commands: "jobs, rebalancing and commands for containers"
    case .safeguards: "image records, alerts and backups"
    case .availability: "standbys, the ingress and certificates"
    case .verification: "the features of Warren 0.4.0"
    case .resilience: "the features of Warren 0.5.0"
    case .operability: "the features of Warren 0.6.0"
    case .independence: "the features of Warren 0.7.0"
    case .survival: "the features of Warren 0.8.0"
    default: "the features of level \(rawValue)"
    }
  }

  /// - Throws: `failedPrecondition` naming the managers among `nodes` that are below this level.
  package func require(ofManagersAmong nodes: some Sequence<ClusterNode>) throws(WarrenError) {
    let outdated = nodes.filter { $0.holdsLog && $0.description.featureLevel < self }.map(\.id.rawValue).sorted()
    if outdated.isEmpty { return }
    throw WarrenError(
      .failedPrecondition,
      "\(features) need a newer version of Warren on every manager; nothing was stored; "
        + "upgrade \(outdated.joined(separator: ", ")), then try again",
      reason: .managersTooOld)
  }
}

extension ClusterNode {
  /// Whether the node receives the Raft log. A manager that is being demoted still does.
  package var holdsLog: Bool { memberID != 0 || isManager }
}
