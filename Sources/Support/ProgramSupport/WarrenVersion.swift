import ClusterModel

package enum WarrenVersion {
  package static let current = "0.9.0"
  /// The oldest release that runs beside this one.
  package static let previous = FeatureLevel.previousRelease

  /// Whether `version` is of an earlier release than `other`. Versions that differ only in their patch are one release.
  package static func isOlder(_ version: String, than other: String) -> Bool {
    func release(_ text: String) -> [Int] { text.split { !$0.isNumber }.prefix(2).compactMap { Int($0) } }
    return release(version).lexicographicallyPrecedes(release(other))
  }
}
