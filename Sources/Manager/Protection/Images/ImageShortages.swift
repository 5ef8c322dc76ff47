package import ClusterModel
import NIOConcurrencyHelpers

/// Where a service can get a pulled image that its registry is known not to supply.
package struct ImageShortage: Equatable, Sendable {
  package enum Cause: Sendable { case registryAway, refused, pullPolicy }

  package let cause: Cause
  /// The nodes that have the image. Others can copy it from them only while the registry is away.
  package let holders: Set<NodeID>

  package init(cause: Cause, holders: Set<NodeID>) {
    self.cause = cause
    self.holders = holders
  }
}

/// The shortages that `ImageKeeper` has found, in the leader's memory. The store has no record of pulled images.
package final class ImageShortages: Sendable {
  private let state = NIOLockedValueBox<[ServiceID: ImageShortage]>([:])

  package init() {}

  package var byService: [ServiceID: ImageShortage] { state.withLockedValue { $0 } }

  func replace(with shortages: [ServiceID: ImageShortage]) { state.withLockedValue { $0 = shortages } }
}
