package import ClusterModel
import Logging

extension Agent {
  /// The timeout for checking the container engine before a session opens. It is short, so that a hung engine does not
  /// delay the session.
  static let firstLook = Duration.milliseconds(500)
  /// The timeout of later engine checks, long enough for a busy machine.
  private static let nextLook = Duration.seconds(5)

  /// The node as it is reported to the manager, with the current state of its engine, its disk pressure and its faults.
  var node: ClusterNode {
    var node = configuration.node
    node.diskPressure = diskPressure
    node.faults = faults
    node.orderedRestart = reboot
    node.description = description
    switch engine {
    case .unknown: break
    case .well(let version): node.description.runtimeVersion = version
    case .ill(let problem):
      node.description.runtimeVersion = told?.description.runtimeVersion ?? ""
      node.runtimeProblem = problem
    }
    return node
  }

  /// Polls the engine, and tells the manager when it stops or resumes answering. Polling is needed because a hung
  /// containerd reports nothing.
  func watchEngine() async {
    guard let looks = configuration.engineLooks else { return await untilCancelled() }
    while !Task.isCancelled {
      try? await clock.tick(every: engine.isWell ? looks.whileWell : looks.whileIll)
      await reportEngine()
    }
  }

  package func reportEngine() async {
    await lookAtEngine(within: Self.nextLook)
    description = await reconcilers.describe(configuration.node.description)
    await tellNode()
  }

  /// The services that have a task on this node.
  package var serviceNames: Set<String> { Set(supervisors.values.map(\.serviceName)) }

  package func report(_ faults: NodeFaults) async {
    self.faults = faults
    await tellNode()
  }

  func lookAtEngine(within limit: Duration) async {
    let look: Result<String, any Error>
    do { look = .success(try await runtime.version(within: limit)) } catch { look = .failure(error) }
    if Task.isCancelled { return }
    let before = engine
    engine = before.after(look) { WarrenError.message(of: $0) }
    if let problem = engine.problem {
      if before.problem == nil { logger.warning("runtime.not-answering", metadata: ["reason": "\(problem)"]) }
      // Tasks that are being created are blocked on the engine, so show the engine's problem as their progress message.
      for supervisor in supervisors.values { supervisor.send(.progress(problem)) }
    } else if before.problem != nil {
      logger.notice("runtime.answers", metadata: ["version": "\(node.description.runtimeVersion)"])
      for supervisor in supervisors.values { supervisor.send(.progress("")) }
    }
  }

  private func untilCancelled() async {
    for await _ in AsyncStream<Never>.makeStream().stream {}
  }
}
