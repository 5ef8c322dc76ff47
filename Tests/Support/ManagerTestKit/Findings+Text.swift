import ClusterModel

extension [Finding] {
  /// The texts of the findings of this kind, one per line.
  func text(_ kind: Finding.Kind) -> String { filter { $0.kind == kind }.map(\.text).joined(separator: "\n") }
}
