/// The results of comparing a standby copy with the primary's data.
package struct ReplicaVerification: Hashable, Sendable {
  package static let mostDifferences = 20

  /// The start of the last full comparison that found no difference, by the primary's clock.
  package var verifiedAt: Timestamp?
  /// The first `mostDifferences` files that were found to differ since `verifiedAt`, each as `VOLUME/PATH`.
  package var differences: [String] = []
  package var differenceCount = 0

  package init() {}

  /// The differing files, for display. File names are the user's data, so an alert must not include this text.
  package var differenceList: String {
    let rest = differenceCount - differences.count
    return differences.map(\.quoted).joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
  }
}
