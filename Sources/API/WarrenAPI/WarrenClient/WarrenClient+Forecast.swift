package import ClusterModel
package import GRPCCore
package import WarrenProto

extension WarrenClient {
  package func loss(of node: String, isDrain: Bool = false, onlyHarm: Bool = false, _ options: CallOptions) async throws
    -> Warren_V1_NodeLoss
  {
    let request = Warren_V1_ForecastLossRequest.with {
      $0.nodeID = node
      $0.drain = isDrain
      $0.onlyHarm = onlyHarm
    }
    return try await call { try await $0.forecastLoss(request, options: options) }
  }
}

extension Warren_V1_LossEffect {
  /// The verdict. One that only a newer manager knows counts as the worst.
  package var outcome: LossVerdict {
    get { LossVerdict(rawValue: verdict) ?? .stops }
    set { verdict = newValue.rawValue }
  }
}

extension Warren_V1_NodeLoss {
  package func names(with verdict: LossVerdict) -> [String] { effects.filter { $0.outcome == verdict }.map(\.name) }
}
