package import ClusterModel
package import Logging

/// Lets tasks publish ports that Warren itself listens on. While a task publishes such a port, Warren's listener moves
/// to a fallback port (`OwnPort.secondPort`). It moves back afterwards.
package actor OwnPortReconciler: NodeReconciler {
  /// Asks the leader whether the other nodes can reach the fallback port. Throws `failedPrecondition` if they cannot.
  /// Any other error means that the answer is not known yet.
  package typealias Check = @Sendable (OwnPort) async throws -> Void

  /// How long Warren waits before it returns to a freed default port, in case a replacement task needs the port.
  static let takeBackDelay = Duration.seconds(3)
  static let retryDelay = Duration.seconds(10)
  static let reconnectDelay = Duration.seconds(1)

  /// Emits an element whenever one of Warren's listeners moves to its fallback port or back.
  package nonisolated var changes: AsyncStream<Void> { changed.stream }

  private let holders: [any PortHolder]
  private let record: YieldRecord
  private let check: Check
  private let clock: any Clock<Duration>
  private let logger: Logger
  private let changed = ChangeSignal()
  private var demand = PortDemand()
  private var yielded: [OwnPort.Use: OwnPort] = [:]
  /// For each listener, the error of its last failed move between the default and the fallback port.
  private var problems: [OwnPort.Use: WarrenError] = [:]
  private var wakeUps: [ChangeSignal] = []
  /// Whether the running containers are known. Until then no listener moves, since any port might be published.
  private var isRestored = false

  package init(
    holders: [any PortHolder], record: YieldRecord, clock: any Clock<Duration> = .continuous, logger: Logger,
    check: @escaping Check
  ) async throws {
    self.holders = holders
    self.record = record
    self.check = check
    self.clock = clock
    self.logger = logger
    let recorded = record.read()
    for port in recorded {
      guard let holder = holders.first(where: { $0.use == port.use }) else { continue }
      try await holder.move(port)
      yielded[port.use] = port
    }
    // Forget recorded ports that have no holder now, for example after a demotion, or because a flag sets the address.
    if yielded.count != recorded.count { try? record.write(Array(yielded.values)) }
  }

  package func take(_ state: Assignment) async {
    demand.apply(state)
    wake()
  }

  package func restore(_ running: [AdoptedContainer]) async -> Set<String> {
    for container in running.map(\.container) { demand.containers[container.id] = container.task.spec.ports }
    isRestored = true
    wake()
    return []
  }

  package nonisolated func prepare(
    _ request: ContainerRequest, create: CreateContainer
  ) async throws -> CreatedContainer {
    if !request.container.task.spec.ports.isEmpty { try await waitForPorts(of: request) }
    return try await create(request.inputs)
  }

  package func release(_ containerID: String) async {
    if demand.containers.removeValue(forKey: containerID) != nil { wake() }
  }

  package func describe(_ node: NodeDescription) async -> NodeDescription {
    var node = node
    node.ownPorts = []
    for holder in holders { if let port = await port(of: holder) { node.ownPorts.append(port) } }
    return node
  }

  package func run() async {
    await withDiscardingTaskGroup { group in
      for holder in holders { group.addTask { await self.follow(holder) } }
    }
  }

  private func wake() { for wakeUp in wakeUps { wakeUp.send() } }

  private func port(of holder: any PortHolder) async -> OwnPort? {
    let held = await holder.ownPort
    return yielded[holder.use] ?? held
  }

  private func waitForPorts(of request: ContainerRequest) async throws {
    let ports = request.container.task.spec.ports
    demand.containers[request.container.id] = ports
    wake()
    var message = ""
    defer { if !message.isEmpty { request.progress("") } }
    for holder in holders {
      while let port = await port(of: holder), !port.isYielded, port.isWanted(by: ports) {
        if let problem = problems[port.use] {
          if problem.code == .failedPrecondition { throw problem }
          let text = "waiting for Warren to yield port \(port.port): \(problem.message)"
          if exchange(&message, with: text) != text { request.progress(text) }
        }
        try await clock.sleep(for: .milliseconds(50))
      }
    }
  }

  /// Moves the holder's listener between its default and fallback ports as tasks publish or release the default port.
  /// After startup only this loop moves the listener, so moves never overlap.
  private func follow(_ holder: any PortHolder) async {
    let wakeUp = ChangeSignal()
    wakeUps.append(wakeUp)
    wakeUp.send()
    for await _ in wakeUp.stream where isRestored {
      while !Task.isCancelled, let port = await port(of: holder), port.isYielded != demand.wants(port) {
        do {
          if port.isYielded { try await takeBack(port, for: holder) } else { try await yield(port, of: holder) }
          problems[port.use] = nil
        } catch {
          if !Task.isCancelled { await pause(after: error, moving: port) }
        }
      }
      problems[holder.use] = nil
    }
  }

  private func yield(_ port: OwnPort, of holder: any PortHolder) async throws {
    if port.isClusterPort { try await check(port) }
    // While `check` ran, the WireGuard mesh may have opened its device on a different port.
    guard await holder.ownPort == port else { return }
    var port = port
    port.isYielded = true
    try await holder.move(port)
    yielded[port.use] = port
    finishMove(of: port, event: "port.yielded")
  }

  private func takeBack(_ port: OwnPort, for holder: any PortHolder) async throws {
    try await clock.sleep(for: Self.takeBackDelay)
    if demand.wants(port) { return }
    var returned = port
    returned.isYielded = false
    // Clear the entry before moving, so that a new container that needs the port waits until it is yielded again.
    yielded[port.use] = nil
    do { try await holder.move(returned) } catch {
      yielded[port.use] = port
      throw error
    }
    finishMove(of: port, event: "port.taken-back")
  }

  private func finishMove(of port: OwnPort, event: Logger.Message) {
    do { try record.write(Array(yielded.values)) } catch {
      logger.error("port.not-recorded", metadata: ["port": "\(port.port)", "error": "\(error)"])
    }
    logger.notice(event, metadata: ["port": "\(port.port)", "use": "\(port.use)", "second_port": "\(port.secondPort)"])
    changed.send()
  }

  private func pause(after error: any Error, moving port: OwnPort) async {
    let problem = error as? WarrenError ?? WarrenError(.unavailable, "\(error)")
    if problems.updateValue(problem, forKey: port.use)?.message != problem.message {
      let event: Logger.Message = port.isYielded ? "port.not-taken-back" : "port.not-yielded"
      logger.warning(event, metadata: ["port": "\(port.port)", "reason": "\(problem.message)"])
    }
    try? await clock.sleep(for: problem.code == .failedPrecondition ? Self.retryDelay : Self.reconnectDelay)
  }
}
