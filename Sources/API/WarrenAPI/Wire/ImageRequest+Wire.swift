import ClusterModel
import WarrenProto

extension ImageRequest {
  init(wire: Warren_V1_ImageRequest) {
    self.init(reference: wire.reference, revision: wire.revision, at: Timestamp(wire: wire.requestedAt))
    digest = wire.digest
    pullPolicy = ContainerOptions.PullPolicy(rawValue: wire.pullPolicy) ?? .always
  }

  var wire: Warren_V1_ImageRequest {
    .with {
      $0.requestedAt = requestedAt.wire
      $0.revision = revision
      $0.reference = reference
      $0.digest = digest
      $0.pullPolicy = pullPolicy.rawValue
    }
  }
}

extension ImageFetch {
  init(wire: Warren_V1_ImageFetch) { self.init(ImageRequest(wire: wire.request), failure: wire.failure) }

  var wire: Warren_V1_ImageFetch {
    .with {
      $0.request = request.wire
      $0.failure = failure
    }
  }
}
