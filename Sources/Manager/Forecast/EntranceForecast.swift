import ClusterModel
import ClusterStore
import Ingress
import WarrenAPI
import WarrenProto

/// The verdicts of the ways into the cluster: published names, the floating address and the dashboard.
struct EntranceForecast {
  let loss: NodeLoss
  /// The verdicts of the services, by name.
  let services: [String: Warren_V1_LossEffect]

  private var before: StoreView { loss.before }

  var effects: [Warren_V1_LossEffect] {
    let address = floatingAddress
    let hosts = before.cluster?.ingress == nil ? [] : before.declaredHosts.filter(\.problem.isEmpty)
    return hosts.compactMap { effect(on: $0, behind: address) } + [address, dashboard].compactMap(\.self)
  }

  /// A name answers as well as the worst of what its requests pass through.
  private func effect(on host: IngressHost, behind address: Warren_V1_LossEffect?) -> Warren_V1_LossEffect? {
    guard let service = services[host.service], let proxy = services[IngressProxy.service] else { return nil }
    let worst = ([service, proxy] + [address].compactMap(\.self)).max { $0.outcome < $1.outcome } ?? service
    var effect = Self.effect("host", host.name, worst.outcome)
    effect.stack = service.stack
    effect.cause = worst.cause
    if worst.hasWritesAtStake { effect.writesAtStake = worst.writesAtStake }
    if worst.outcome > .stays { effect.reason = "as \(worst.kind) \(worst.name) does" }
    if address == nil, worst.outcome != .stops, before.ingressNodes.contains(loss.node) {
      effect.reason = "but not at the address of \(loss.node)"
      effect.advice = "if DNS names that address: warren ingress enable --address IP"
    }
    return effect
  }

  /// keepalived moves the address, and needs no manager for that.
  private var floatingAddress: Warren_V1_LossEffect? {
    let holders = AddressProjection.addressNodes(.holding, in: before).map(\.id)
    guard let address = before.cluster?.ingress?.address, !holders.isEmpty else { return nil }
    let isKept = holders.contains { $0 != loss.node } || services[IngressProxy.service]?.outcome == .stays
    var effect = Self.effect("address", "\(address.ip)", isKept ? .serves : .moves)
    if isKept { return effect }
    effect.nodeIds = AddressProjection.addressNodes(.backup, in: before).map(\.id)
      .filter(before.ingressNodes.contains).map(\.rawValue)
    guard effect.nodeIds.isEmpty else { return effect }
    effect.outcome = .stops
    effect.cause = LossCause.constraint.rawValue
    effect.reason = "no other node on \(address.subnet) has keepalived and a proxy"
    effect.advice = "see: warren ingress list"
    return effect
  }

  private var dashboard: Warren_V1_LossEffect? {
    guard let settings = before.cluster?.dashboard, !loss.isDrain else { return nil }
    let old = DashboardLinks(settings, nodes: before.nodes).overview
    let new = DashboardLinks(settings, nodes: loss.after.view.nodes).overview
    var effect = Self.effect("dashboard", "dashboard", old == new ? .serves : .moves)
    if !loss.keepsQuorum {
      effect.outcome = .stops
      effect.cause = LossCause.quorum.rawValue
      effect.reason = "without \(loss.node), the managers have no quorum"
    } else if old != new {
      effect.reason = "it is then at \(new), where a browser has to log in again"
      effect.advice = "point one name at all managers, and run: warren dashboard enable --host NAME"
    }
    return effect
  }

  private static func effect(_ kind: String, _ name: String, _ verdict: LossVerdict) -> Warren_V1_LossEffect {
    .with {
      $0.kind = kind
      $0.name = name
      $0.outcome = verdict
    }
  }
}
