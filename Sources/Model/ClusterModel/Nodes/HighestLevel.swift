/// Builds an object's feature level from those of its parts. The body lists the parts in any order, and the result is
/// their maximum, so that no part can hide another that needs more.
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
