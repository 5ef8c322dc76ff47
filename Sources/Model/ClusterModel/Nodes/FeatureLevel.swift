/// A number for each release, by which nodes and stores are compared. A release runs beside the previous one, and
/// nothing older. See docs/design/upgrades.md.
package struct FeatureLevel: RawRepresentable, Hashable, Comparable, Sendable {
  package let rawValue: UInt32

  package init(rawValue: UInt32) { self.rawValue = rawValue }

  /// The level of the previous release. A node below it is outdated.
  package static let previous = FeatureLevel(rawValue: 15)
  package static let previousRelease = "0.8.0"
  /// Compare with this where the previous release lacks something. The linter `levels` makes the next release delete
  /// each such check.
  package static let release09 = FeatureLevel(rawValue: 16)
  /// The level that this program announces. A check must name the release instead.
  package static let current = release09

  package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }

  /// - Throws: `failedPrecondition` naming the managers among `nodes` that are below this level.
  package func require(ofManagersAmong nodes: some Sequence<ClusterNode>) throws(WarrenError) {
    let older = nodes.filter { $0.holdsLog && $0.description.featureLevel < self }.map(\.id)
    if older.isEmpty { return }
    throw WarrenError(
      .failedPrecondition,
      "this needs a newer version of Warren on every manager; nothing was stored; "
        + "upgrade \(older.abridgedList), then try again",
      reason: .managersTooOld)
  }
}

extension ClusterNode {
  /// Whether the node receives the Raft log. A manager that is being demoted still does.
  package var holdsLog: Bool { memberID != 0 || isManager }

  /// Whether the node is older than the previous release. It keeps the work that it has, and gets no new work.
  package var isOutdated: Bool { description.featureLevel < .previous }

  /// Why the node gets no new work, with the cure; nil unless it is outdated.
  package var outdatedReason: String? {
    isOutdated ? "node \(id) runs a release older than \(FeatureLevel.previousRelease); upgrade Warren there" : nil
  }
}
