/// A result builder that returns the highest `FeatureLevel` listed in its body. It computes the level that an object
/// needs from the levels of its fields.
@resultBuilder
package enum HighestLevel {
  package static func buildExpression(_ level: FeatureLevel) -> FeatureLevel { level }
  package static func buildPartialBlock(first: FeatureLevel) -> FeatureLevel { first }
  package static func buildPartialBlock(accumulated: FeatureLevel, next: FeatureLevel) -> FeatureLevel {
    max(accumulated, next)
  }
  package static func buildOptional(_ level: FeatureLevel?) -> FeatureLevel { level ?? .base }
  package static func buildArray(_ levels: [FeatureLevel]) -> FeatureLevel { levels.max() ?? .base }
}
