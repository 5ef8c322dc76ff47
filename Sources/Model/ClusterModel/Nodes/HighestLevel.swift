/// Computes an object's feature level as the maximum of its parts' levels. The body may list the parts in any order,
/// because the part that needs the highest level always decides.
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
