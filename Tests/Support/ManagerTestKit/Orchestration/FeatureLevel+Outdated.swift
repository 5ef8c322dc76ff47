import ClusterModel

extension FeatureLevel {
  /// The newest release that this one does not run beside.
  static let outdated = FeatureLevel(rawValue: previous.rawValue - 1)
}
