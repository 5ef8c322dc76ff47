package import ClusterModel
package import HostNetwork
package import Logging

/// Runs keepalived while the node is configured for the floating IP address and its ingress proxy is serving.
package actor AddressReconciler: NodeReconciler {
  private static let interval = Duration.seconds(1)

  private enum Goal {
    case run(VRRPInstance)
    case stop(AddressStatus.State, detail: String = "")
  }

  private let host: any VRRPHost
  private let clock: any Clock<Duration>
  private let logger: Logger
  private let wakeUps = ChangeSignal()
  private let reports = ChangeSignal()
  private var plan: AddressPlan?
  /// Whether `plan` can be trusted. Until then, a missing plan may only mean that the journal was lost.
  private var isPlanKnown = false
  /// The proxy containers that are serving; two during an update. Nil until the running containers are known.
  private var proxies: Set<String>?
  /// The configuration that keepalived has loaded. Nil if a previous daemon started keepalived, because that daemon may
  /// have died after writing the configuration file but before reloading keepalived.
  private var loaded: VRRPInstance?
  private var failure: String?
  private var reported: AddressStatus?
  private var lastPass: Task<Void, Never>?
  private var fitness = AddressFitness()
  /// Whether this node has given up the address because another machine answers for it.
  private var hasYielded = false

  /// Yields an element whenever the result of `describe` has changed.
  package nonisolated var changes: AsyncStream<Void> { reports.stream }

  package init(host: any VRRPHost, clock: any Clock<Duration> = .continuous, logger: Logger) {
    self.host = host
    self.clock = clock
    self.logger = logger
  }

  package func take(_ state: Assignment) async {
    let old = plan
    if state.isComplete || plan.map({ state.ingress.removed.contains(IngressRecord.address($0).id) }) == true {
      plan = nil
    }
    for case .address(let new) in state.ingress.updated { plan = new }
    guard state.isComplete || plan != old else { return }
    isPlanKnown = true
    wakeUps.send()
  }

  package func run() async {
    for await _ in wakeUps.stream {
      repeat {
        await reconcile()
        // This pause also gives a newly started keepalived time to come up. Until then it would miss a reload.
        do { try await clock.sleep(for: Self.interval) } catch { return }
      } while plan != nil || failure != nil
    }
  }

  package func restore(_ running: [AdoptedContainer]) async -> Set<String> {
    proxies = Set(running.filter { $0.isServing && Self.isProxy($0.container) }.map(\.container.id))
    wakeUps.send()
    return []
  }

  package func transition(_ container: TaskContainer, to stage: ContainerStage) async {
    guard Self.isProxy(container) else { return }
    switch stage {
    case .starting: break
    case .serving: proxies = (proxies ?? []).union([container.id])
    case .notServing, .stopping, .removing:
      proxies = (proxies ?? []).subtracting([container.id])
      // Give up the floating address now, before the last proxy closes its ports.
      if proxies == [] { await reconcile() }
    }
  }

  package func describe(_ node: NodeDescription) async -> NodeDescription {
    var node = node
    node.floatingAddress = status
    return node
  }

  package func leave() async {
    plan = nil
    proxies = []
    await reconcile()
  }

  /// Whether the node is fit to take traffic. The proxy's health URL reports this to load balancers.
  package var isFit: Bool { fitness.isFit }

  /// Evaluates the node's fitness every second while it has a serving proxy. Runs until cancelled.
  package func watch(_ reach: @Sendable () async -> AddressFitness.Reach) async {
    var now = Duration.zero
    while (try? await clock.tick(every: Self.interval)) != nil {
      now += Self.interval
      guard proxies?.isEmpty == false else { continue }
      let wasFit = fitness.isFit
      fitness.observe(await reach(), at: now)
      if wasFit != fitness.isFit { logger.warning(wasFit ? "ingress.unfit" : "ingress.fit") }
      if plan != nil { host.mark(isFit: fitness.isFit) }
    }
  }

  /// See `NodeOperations.probeAddress`.
  func probe(_ ip: IPv4Address) async throws -> AddressProbe {
    let interfaces = host.interfaces
    var probe = AddressProbe()
    probe.hasKeepalived = host.isInstalled
    probe.isHeld = host.heldAddress == ip
    probe.isLocal = interfaces.contains { $0.address == ip }
    guard let lan = interfaces.reaching(ip) else { return probe }
    probe.subnet = lan.subnet
    if probe.isHeld || probe.isLocal || ip == lan.subnet.network || ip == lan.subnet[lan.subnet.count - 1] {
      return probe
    }
    probe.answeredBy = try await host.resolve(ip, on: lan) ?? ""
    return probe
  }

  /// Brings keepalived in line with the plan. Calls run one at a time, and run to completion even if cancelled.
  func reconcile() async {
    let pass = Task { [previous = lastPass] in
      await previous?.value
      do {
        try await converge()
        failure = nil
      } catch {
        failure = WarrenError.message(of: error)
      }
      report()
    }
    lastPass = pass
    await pass.value
  }

  private func converge() async throws {
    guard let proxies, isPlanKnown || proxies.isEmpty else { return }
    await lookForRival()
    guard let plan, case .run(let wanted) = goal(of: plan) else { return try await host.stop() }
    let running = host.running
    if running?.ip == wanted.ip, running?.interface == wanted.interface, running?.source == wanted.source {
      if loaded != wanted { try host.reload(wanted) }
    } else {
      try await host.stop()
      host.mark(isFit: fitness.isFit)
      try await host.start(wanted)
    }
    loaded = wanted
  }

  /// If this node is unhealthy or partitioned, checks by ARP whether another machine also holds the address. VRRP
  /// cannot resolve such a split brain, because neither holder receives the other's advertisements.
  private func lookForRival() async {
    guard let ip = plan?.ip, proxies != [], fitness.yieldsToOtherHolder, hasYielded || host.heldAddress == ip,
      let lan = host.interfaces.reaching(ip)
    else { return hasYielded = false }
    hasYielded = (try? await host.resolve(ip, on: lan)) != nil
  }

  private func goal(of plan: AddressPlan) -> Goal {
    let interfaces = host.interfaces
    // Do not run keepalived if another program has configured the address, because keepalived would remove it.
    if let own = interfaces.first(where: { $0.address == plan.ip }) {
      return .stop(.failed, detail: "another program has put \(plan.ip) on \(own.name)")
    }
    guard let lan = interfaces.reaching(plan.ip) else { return .stop(.otherNetwork) }
    guard host.isInstalled || host.running?.ip == plan.ip else { return .stop(.keepalivedMissing) }
    if proxies == [] { return .stop(.proxyNotReady) }
    if hasYielded { return .stop(.cutOff, detail: "it is cut off from the other nodes, and one of them holds it") }
    var instance = VRRPInstance(plan, on: lan)
    if fitness.yieldsToOtherHolder { instance.isQuiet = true }
    return .run(instance)
  }

  private var status: AddressStatus? {
    guard let plan else { return nil }
    if host.heldAddress == plan.ip { return AddressStatus(ip: plan.ip, state: .holding) }
    if case .stop(let state, let detail) = goal(of: plan) {
      return AddressStatus(ip: plan.ip, state: state, detail: detail)
    }
    if let failure { return AddressStatus(ip: plan.ip, state: .failed, detail: failure) }
    return AddressStatus(ip: plan.ip, state: host.running?.ip == plan.ip ? .backup : .proxyNotReady)
  }

  private func report() {
    let status = status
    guard exchange(&reported, with: status) != status else { return }
    reports.send()
    guard let status else { return }
    var fields: Logger.Metadata = ["address": "\(status.ip)", "state": "\(status.state)"]
    if !status.detail.isEmpty { fields["reason"] = "\(status.detail)" }
    logger.log(level: status.state == .failed ? .error : .info, "address.changed", metadata: fields)
  }

  private static func isProxy(_ container: TaskContainer) -> Bool {
    container.task.run == nil && container.task.isIngressProxy
  }
}
