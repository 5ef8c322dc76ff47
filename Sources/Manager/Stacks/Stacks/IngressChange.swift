package import ClusterModel
package import ClusterStore
import Ingress
import ManagerCore
package import WarrenProto

/// Performs `warren ingress enable`. Settings that the request does not specify are kept, including user changes to the
/// proxy.
package struct IngressChange: Sendable {
  private let request: Warren_V1_EnableIngressRequest
  private let newID: ServiceID
  private let address: FloatingAddress?

  /// - Parameters:
  ///   - newID: the id of the proxy's service, if it has to be created.
  ///   - address: the request's floating address, once the nodes have checked it.
  package init(_ request: Warren_V1_EnableIngressRequest, newID: ServiceID, address: FloatingAddress? = nil) {
    self.request = request
    self.newID = newID
    self.address = address
  }

  /// The stored settings with the request's changes applied.
  package func settings(in view: StoreView) throws(WarrenError) -> IngressSettings {
    var settings = view.ingressSettings ?? IngressSettings(email: "")
    if request.hasEmail { settings.email = request.email }
    if request.hasAcmeServer { settings.acmeServer = request.acmeServer }
    if request.hasAcmeCa { settings.acmeCA = try IngressSettings.normalizedCA(request.acmeCa) }
    if request.hasImage { settings.image = request.image }
    if request.hasAddress { settings.address = address }
    if request.clearConstraints_p || !request.constraints.isEmpty { settings.constraints = [] }
    for text in request.constraints { settings.constraints.append(try Constraint(parsing: text).description) }
    if request.clearTrustedProxies_p || !request.trustedProxies.isEmpty {
      settings.trustedProxies = request.trustedProxies
    }
    if request.clearPrivateClients_p || !request.privateClients.isEmpty {
      settings.privateClients = request.privateClients
    }
    try settings.validate()
    return settings
  }

  /// Stores the settings and deploys the stack.
  /// - Returns: a warning for each host name that will not be served.
  package func apply(to transaction: inout StoreTransaction, _ context: Deploy.Context) throws -> [Finding] {
    let view = transaction.view
    try Self.checkStack(in: view)
    let settings = try settings(in: view)
    let old = view.ingressProxy
    var spec = old?.spec ?? IngressStack().spec
    spec.task.container.image = settings.image
    if request.hasImage { spec.imageUpdates = spec.imageUpdates ?? ImageUpdatePolicy() }
    spec.task.placement.constraints = settings.constraints
    // Release 0.4.0 stored trusted loopback addresses, but did not add `loopbackSource` to the proxy's arguments.
    let lacksLoopback = IngressStack.includesLoopback(settings.trustedProxies) && !spec.task.trustsLoopback
    if lacksLoopback || settings.trustedProxies != view.ingressSettings?.trustedProxies ?? [] {
      spec.task.container.args = IngressStack.arguments(spec.task.container.args, trusting: settings.trustedProxies)
    }
    spec.task.container.args = IngressStack.withReadTimeout(spec.task.container.args)
    spec.task = IngressStack.withIPv6(spec.task)
    try spec.validate()
    if old?.spec.task.placement != spec.task.placement { try Self.checkNodes(for: spec.task, in: view) }
    try IngressRules.setIngress(settings, in: &transaction)

    var deploy = Deploy()
    deploy.stack = IngressProxy.stack
    deploy.services = [Deploy.Service(spec: spec, version: old?.meta.version ?? 0, newID: newID)]
    if old == nil {
      var network = ClusterNetwork(id: .random(), name: IngressStack.network)
      network.labels = IngressStack.labels
      deploy.resources.networks = [network]
    }
    _ = try deploy.apply(to: &transaction, context)
    return transaction.view.declaredHosts.compactMap { $0.finding($0.problem) }
  }

  private static func checkStack(in view: StoreView) throws {
    try view.stack(IngressProxy.stack)?.requireDeployable()
    guard view.ingressProxy == nil,
      let other = view.service(named: IngressProxy.service) ?? view.services(ofStack: IngressProxy.stack).first
    else { return }
    throw WarrenError(
      .alreadyExists,
      "the ingress needs the stack name \(IngressProxy.stack), which service \(other.spec.name) uses; "
        + "nothing was changed; deploy that under another name, and delete it")
  }

  private static func checkNodes(for proxy: TaskSpec, in view: StoreView) throws(WarrenError) {
    let nodes = Set(view.workers(matching: proxy.placement.constraints).map(\.id))
    if nodes.isEmpty {
      throw WarrenError(
        .failedPrecondition,
        "no worker can run the proxy; nothing was changed; join one, or compare --constraint with 'warren node list'")
    }
    for service in view.services where !service.spec.isIngressProxy {
      guard let port = service.spec.claimedPorts.first(where: { proxy.ports.contains(where: $0.conflicts) }) else {
        continue
      }
      let live = view.placedTasks(of: service)
      let taken = nodes.intersection(live.compactMap(\.nodeID))
      guard port.isMesh || !taken.isEmpty else { continue }
      throw WarrenError(
        .alreadyExists,
        "the ingress needs port \(port.hostPort), which service \(service.spec.name) publishes on "
          + "\(port.isMesh ? "every node" : taken.abridgedList); nothing was changed; remove that port or service"
          + (port.isMesh ? "" : ", or choose other nodes with --constraint"))
    }
  }
}
