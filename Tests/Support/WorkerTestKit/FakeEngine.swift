package import ClusterModel
import Foundation
import Worker

/// An in-memory container engine with a network, into which tests inject faults. Like containerd, it outlives workers.
///
/// Each start of a worker (a "life") gets its own `FakeRuntime`. The runtime of an earlier life has no effect, like a
/// process that was killed.
package actor FakeEngine {
  /// The points at which a call can be made to fail or hang: before its first effect, between two effects, or after the
  /// last effect and before its answer.
  package enum Step: String, CaseIterable, Sendable {
    case version, fetching, connecting, creating, created, starting, started, stopping, stopped, removing,
      disconnecting, removed, forgetting,
      forgotten, listing, recovering, sweeping, probing, publishing
  }

  package enum Fault: Sendable {
    case error(WarrenError)
    /// The call hangs until it is cancelled.
    case stuck
  }

  struct Container {
    var network = false
    var origin: TaskContainer?
    var process: RuntimeContainer.State?
  }

  private var life = 0
  /// How often the machine has lost its power.
  package private(set) var boots = 0
  private var lastPid = 100
  private var faults: [Step: (fault: Fault, times: Int)] = [:]
  private var isAway = false
  private var containers: [String: Container] = [:]
  private var logs: Set<TaskID> = []
  private var waiters: [String: [AsyncStream<ExitStatus?>.Continuation]] = [:]

  /// The registry's error message for each image that it does not have.
  private var missing: [String: String] = [:]
  /// The tasks whose process ignores the stop signal.
  private var stubborn: Set<TaskID> = []
  /// The output of the failing probe of each unhealthy task.
  private var ills: [TaskID: String] = [:]
  /// The health check that each image declares.
  package private(set) var imageChecks: [String: HealthCheck] = [:]
  /// The end of every task's log.
  package let lastLines = ["this is the end"]
  /// The containers that receive the traffic of published ports.
  package private(set) var published: Set<String> = []
  /// The inputs of each container: mounted files by target, variables by name, and the registry password as `login`.
  package private(set) var inputs: [String: [String: String]] = [:]
  private let clock: any Clock<Duration>
  private let now: @Sendable () -> Timestamp

  /// Notifies its listeners each time the engine comes back.
  nonisolated let reconnections = Broadcast()

  /// Steps at which a caller got stuck.
  package private(set) var reached: Set<Step> = []
  /// The invariants that were violated.
  package private(set) var violations: [String] = []
  /// How often a process was started, by task.
  package private(set) var starts: [TaskID: Int] = [:]

  /// How many sweeps for leftovers have finished.
  package private(set) var sweeps = 0

  package init(clock: any Clock<Duration>, now: @escaping @Sendable () -> Timestamp) {
    self.clock = clock
    self.now = now
  }

  /// Kills the current worker, and returns the runtime for one that starts now.
  package func newLife() -> FakeRuntime {
    kill()
    return FakeRuntime(engine: self, life: life)
  }

  /// Kills the worker: nothing it still does has an effect.
  package func kill() {
    life += 1
    reached = []
  }

  package func fail(_ step: Step, _ fault: Fault, times: Int = 1) { faults[step] = (fault, times) }
  package func heal() { faults = [:] }
  package func setMissing(_ image: String, _ words: String?) { missing[image] = words }
  package func setIll(_ task: TaskID, _ words: String?) { ills[task] = words }
  package func setCheck(_ check: HealthCheck, of image: String) { imageChecks[image] = check }
  package func setStubborn(_ task: TaskID) { stubborn.insert(task) }

  /// Simulates the death of containerd: calls fail, and containers keep running.
  package func goAway() { isAway = true }
  package func comeBack() {
    isAway = false
    reconnections.send()
  }

  /// Ends the container's process.
  package func exit(_ id: String, code: Int32, reason: String = "") {
    guard case .running? = containers[id]?.process else { return }
    end(id, ExitStatus(code: code, reason: reason.isEmpty ? "exited with \(code)" : reason, at: now()))
  }

  /// The machine loses power: processes and networks are gone, what is on disk stays.
  package func losePower() {
    kill()
    boots += 1
    for id in containers.keys {
      containers[id]?.network = false
      if containers[id]?.process != nil { containers[id]?.process = .lost }
    }
  }

  /// Running containers with their pids.
  package var running: [String: Int] {
    containers.compactMapValues { if case .running(let pid, _)? = $0.process { pid } else { nil } }
  }

  /// All containers, networks and logs that exist for tasks. A clean node has none.
  package var inventory: Set<String> {
    Set(
      containers.map { "container \($0.key)" } + containers.filter { $0.value.network }.map { "network \($0.key)" }
        + logs.map { "logs \($0)" })
  }

  /// Adds a container from an earlier worker, which the journal does not know.
  package func leaveBehind(_ id: String, running: Bool) {
    containers[id] = Container(
      network: true, process: running ? .running(pid: nextPid(), address: "10.0.0.9") : .created)
  }

  private func nextPid() -> Int {
    lastPid += 1
    return lastPid
  }

  private func end(_ id: String, _ exit: ExitStatus) {
    containers[id]?.process = .exited(exit)
    for waiter in waiters.removeValue(forKey: id) ?? [] { waiter.yield(exit) }
  }

  private func pass(_ step: Step, _ caller: Int) async throws {
    if caller == life, isAway { throw WarrenError(.unavailable, "the engine is away; start it") }
    if caller == life, let armed = faults[step] {
      faults[step] = armed.times > 1 ? (armed.fault, armed.times - 1) : nil
      switch armed.fault {
      case .error(let error): throw error
      case .stuck: reached.insert(step)
      }
    } else if caller == life {
      return
    }
    // Hang until the call is cancelled.
    try await Task.sleep(for: .seconds(86400))
    throw CancellationError()
  }
}

/// The calls of a `FakeRuntime`. `caller` is the number of the worker's life.
extension FakeEngine {
  func version(_ caller: Int) async throws -> String {
    try await pass(.version, caller)
    return "fake 1.0"
  }

  func fetchImage(_ image: String, _ caller: Int) async throws {
    try await pass(.fetching, caller)
    if let words = missing[image] { throw WarrenError(.notFound, words) }
  }

  func record(_ given: ContainerInputs, of container: String) throws {
    var seen: [String: String] = [:]
    for mount in given.mounts { seen[mount.target] = try String(contentsOfFile: mount.source, encoding: .utf8) }
    for variable in given.env {
      seen[String(variable.prefix { $0 != "=" })] = String(variable.drop { $0 != "=" }.dropFirst())
    }
    seen["login"] = given.login?.password
    inputs[container] = seen
  }

  func connect(_ container: TaskContainer, _ caller: Int) async throws -> String {
    let id = container.id
    try await pass(.connecting, caller)
    if containers[id] != nil { throw WarrenError(.alreadyExists, "there is a container \(id) already") }
    let others = containers.keys.filter { $0.hasPrefix("\(container.task.id)-") }
    if !others.isEmpty { violations.append("\(id) was made beside \(others.sorted())") }
    containers[id] = Container(network: true, origin: container)
    logs.insert(container.task.id)
    return "10.0.0.\(lastPid % 250 + 2)"
  }

  func create(_ id: String, _ caller: Int) async throws {
    try await pass(.creating, caller)
    containers[id]?.process = .created
    try await pass(.created, caller)
  }

  func start(_ container: TaskContainer, _ caller: Int) async throws -> Int {
    try await pass(.starting, caller)
    guard case .created? = containers[container.id]?.process else {
      throw WarrenError(.notFound, "there is no container \(container.id) to start")
    }
    let pid = nextPid()
    containers[container.id]?.process = .running(pid: pid, address: container.task.status.address)
    starts[container.task.id, default: 0] += 1
    try await pass(.started, caller)
    return pid
  }

  func exit(of id: String, _ caller: Int) async throws -> ExitStatus {
    guard caller == life else { return try await never() }
    switch containers[id]?.process {
    case .exited(let exit)?: return exit
    case .running?, .created?: break
    case .lost?, nil: throw WarrenError(.notFound, "the container \(id) is gone")
    }
    let (stream, waiter) = AsyncStream<ExitStatus?>.makeStream()
    waiters[id, default: []].append(waiter)
    for await exit in stream {
      guard caller == life else { return try await never() }
      guard let exit else { throw WarrenError(.notFound, "the container \(id) is gone") }
      return exit
    }
    throw CancellationError()
  }

  private func never() async throws -> ExitStatus {
    // Hang until the call is cancelled.
    try await Task.sleep(for: .seconds(86400))
    throw CancellationError()
  }

  func stop(_ container: TaskContainer, _ caller: Int) async throws -> ExitStatus? {
    try await pass(.stopping, caller)
    if stubborn.contains(container.task.id) {
      try await clock.sleep(for: container.task.spec.container.stopGrace)
      exit(container.id, code: 137, reason: "killed by SIGKILL")
    } else {
      exit(container.id, code: 143, reason: "killed by SIGTERM")
    }
    try await pass(.stopped, caller)
    guard case .exited(let exit)? = containers[container.id]?.process else { return nil }
    return exit
  }

  func remove(_ id: String, _ caller: Int) async throws {
    try await pass(.removing, caller)
    containers[id]?.process = nil
    for waiter in waiters.removeValue(forKey: id) ?? [] { waiter.yield(nil) }
  }

  func withdraw(_ id: String, _ caller: Int) { if caller == life { published.remove(id) } }

  func disconnect(_ id: String, _ caller: Int) async throws {
    try await pass(.disconnecting, caller)
    containers[id] = nil
    try await pass(.removed, caller)
  }

  func forget(_ task: TaskID, _ caller: Int) async throws {
    try await pass(.forgetting, caller)
    logs.remove(task)
    try await pass(.forgotten, caller)
  }

  func list(_ caller: Int) async throws -> [RuntimeContainer] {
    try await pass(.listing, caller)
    return containers.compactMap { id, container in
      container.process.map { RuntimeContainer(id: id, state: $0, origin: container.origin) }
    }
  }

  func publish(_ id: String, _ isPublished: Bool, _ caller: Int) async throws {
    try await pass(.publishing, caller)
    if isPublished { published.insert(id) } else { published.remove(id) }
  }

  func probe(_ container: TaskContainer, _ check: HealthCheck, _ caller: Int) async throws -> ProbeOutcome {
    try await pass(.probing, caller)
    let words = ills[container.task.id]
    return ProbeOutcome(isSuccess: words == nil, output: words ?? "")
  }

  func restore(_ serving: [TaskContainer], _ caller: Int) async throws {
    try await pass(.recovering, caller)
    published = Set(serving.map(\.id)).intersection(running.keys)
  }

  func sweep(_ wanted: @Sendable () async -> WantedContainers, _ caller: Int) async throws {
    try await pass(.sweeping, caller)
    let (found, logged) = (Set(containers.keys), logs)
    let kept = await wanted()
    for id in found.subtracting(kept.containers) {
      try await remove(id, caller)
      try await disconnect(id, caller)
    }
    logs.subtract(logged.subtracting(kept.tasks))
    sweeps += 1
  }
}
