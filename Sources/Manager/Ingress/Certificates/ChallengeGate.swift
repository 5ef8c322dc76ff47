import ClusterModel
import ClusterStore
import ManagerCore

/// Delays orders that use the HTTP challenge until the proxies can answer it. The challenge may reach any proxy.
struct ChallengeGate {
  private enum Proxies { case noneReady, someReady, allReady }

  private var proxies = Proxies.noneReady
  private var thumbprint: String?
  private var age = Duration.zero

  /// Whether HTTP-challenge orders may start. If all proxies are ready, orders wait 6 s for the ACME account's
  /// thumbprint and the floating address to take effect. If only some are ready, orders start after 60 s anyway,
  /// because one broken proxy must not stop renewals.
  var isOpen: Bool {
    thumbprint != nil && proxies != .noneReady && age >= .seconds(proxies == .allReady ? 6 : 60)
  }

  /// - Parameter connected: the nodes that have a session, and so have been sent the ACME account's key thumbprint.
  mutating func observe(_ view: StoreView, connected: Set<NodeID>, after step: Duration) {
    let tasks = view.proxyTasks
    let ready = connected.intersection(tasks.filter(\.status.isServing).compactMap(\.nodeID))
    let isComplete = ready.isSuperset(of: tasks.compactMap(\.nodeID))
    let current: Proxies = ready.isEmpty ? .noneReady : isComplete ? .allReady : .someReady
    age = current == proxies && thumbprint == view.acmeAccount?.thumbprint ? age + step : .zero
    proxies = current
    thumbprint = view.acmeAccount?.thumbprint
  }
}

extension StoreView {
  /// The proxy's tasks that are meant to run, on nodes that are up.
  var proxyTasks: [ClusterTask] {
    guard let proxy = ingressProxy else { return [] }
    return wantedTasks(of: proxy).filter { $0.nodeID.flatMap { node($0) }?.state == .ready }
  }
}
