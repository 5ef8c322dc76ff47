import ClusterModel

extension [Finding] {
  /// The texts of those of this kind, a line each.
  func text(_ kind: Finding.Kind) -> String { filter { $0.kind == kind }.map(\.text).joined(separator: "\n") }
}
