import ClusterModel
import TestKit

@testable import ClusterStore
@testable import Dispatching
@testable import NodeMembership
@testable import Orchestration
@testable import Stacks

/// The control loops and fake workers over a store without a log, in virtual time: every step is a function call, so a
/// seed replays a run.
struct SimulatedCluster {
  struct Container: Equatable {
    var slot: String
    var state: TaskState
  }

  private(set) var view = StoreView()
  private(set) var now = Timestamp(seconds: 1_000_000)
  var agenda = Agenda()
  /// The containers on each node, by task.
  private(set) var containers: [NodeID: [TaskID: Container]] = [:]
  /// The workers that are running, whatever state their nodes have in the store.
  var alive: Set<NodeID> = []
  private var serial = 0
  private var random: SeededGenerator
  /// The percentage of worker steps that fail.
  var failureRate = 20
  private(set) var transactions = 0
  /// Whether workers at once report every image that a rollout requests as fetched.
  var fetchesImages = true

  init(seed: UInt64) { random = SeededGenerator(seed: seed) }

  var services: [ClusterService] { view.services.sorted { $0.id < $1.id } }

  mutating func pick<C: RandomAccessCollection>(_ choices: C) -> C.Element? { choices.randomElement(using: &random) }
  mutating func number(_ range: Range<Int>) -> Int { Int.random(in: range, using: &random) }

  @discardableResult
  mutating func update<Result>(_ body: (inout StoreTransaction) throws -> Result) throws -> Result {
    var transaction = StoreTransaction(base: view)
    let result = try body(&transaction)
    let command = transaction.command(at: now)
    if command.changes.isEmpty { return result }
    transactions += 1
    for change in try view.apply(command, index: view.index + 1) { agenda.note(change) }
    return result
  }

  /// Advances time, and runs the loops whenever one of their timers fires.
  mutating func advance(_ duration: Duration) throws {
    let end = now + duration
    while let wake = agenda.nextWake, wake <= end {
      now = max(now, wake)
      try work()
    }
    now = end
  }

  /// Moves the clock without running the loops, as when it is set or the cluster has had no leader.
  mutating func jump(to time: Timestamp) { now = time }

  /// Runs the reconciler as `ControlLoops` would, until the agenda is empty.
  mutating func work() throws {
    for _ in 0..<100 {
      if fetchesImages { try answerImageRequests() }
      let before = view.index
      let (services, placement) = agenda.take(now: now) { view.services.map(\.id) }
      if services.isEmpty, !placement { return }
      let first = serial
      let reconciler = Reconciler(
        now: now, newID: { [box = Counter(first)] in TaskID("t\(box.next())") }, budget: TransactionBudget())
      let outcome = try update { try reconciler.run(services, placement: placement, in: &$0) }
      serial += 10_000
      for (service, wakeAt) in outcome.done { agenda.wake(service, at: wakeAt) }
      if let time = outcome.placeAgainAt { agenda.wakePlacement(at: time) }
      if outcome.hasMore { agenda.addEverything() }
      if let error = outcome.failed.values.first { throw error }
      if view.index == before, agenda.nextWake.map({ $0 > now }) ?? true { continue }
    }
    throw WarrenError(.internalError, "the loops do not come to rest")
  }

  /// Simulates a new leader, which starts with a fresh agenda.
  mutating func loseLeader() {
    agenda = Agenda()
    agenda.begin(with: view.nodes, view.services)
  }

  static func policy(_ cluster: inout SimulatedCluster) -> UpdatePolicy {
    var policy = UpdatePolicy()
    policy.parallelism = cluster.pick([.slots(1), .slots(2), .slots(0), .percent(50)]) ?? .slots(1)
    policy.delay = cluster.pick([.zero, .zero, .seconds(2)]) ?? .zero
    policy.order = cluster.pick([nil, .startFirst, .stopFirst]) ?? nil
    policy.monitor = cluster.pick([.zero, .seconds(1), .seconds(5)]) ?? .zero
    policy.failureAction = cluster.pick([.pause, .rollback, .proceed]) ?? .pause
    policy.maxFailureRatio = cluster.pick([0, 0, 0.3]) ?? 0
    return policy
  }

  // MARK: Workers

  mutating func addNode(_ id: NodeID, availability: ClusterNode.Availability = .active) throws {
    var node = PlanFixture.node(id)
    node.availability = availability
    if ["n3", "n4"].contains(id) { node.description.architecture = "arm64" }
    let stored = view.node(id)
    try update { try $0.put(NodeRegistration.arrived(stored ?? node, stored: stored)) }
    alive.insert(id)
    obey(id)
  }

  mutating func loseNode(_ id: NodeID, stored: Bool) throws {
    alive.remove(id)
    guard stored, let node = view.node(id) else { return }
    try update { [now] in try $0.put(NodeRegistration.wentAway(node, silentFor: .seconds(10), at: now)) }
  }

  mutating func removeNode(_ id: NodeID) throws {
    alive.remove(id)
    containers[id] = nil
    if let node = view.node(id) { try update { try $0.remove(node) } }
  }

  /// Removes the containers whose tasks are no longer assigned to the worker.
  private mutating func obey(_ id: NodeID) {
    let assigned = Dictionary(uniqueKeysWithValues: view.tasks(onNode: id).filter(\.isPlaced).map { ($0.id, $0) })
    containers[id, default: [:]] = containers[id, default: [:]].filter { task, container in
      guard let assigned = assigned[task] else { return false }
      return !(assigned.desiredState != .running && assigned.status.state.isTerminal)
    }
  }

  mutating func answerImageRequests(failure: String = "") throws {
    for task in view.tasks.filter({ $0.nextImage != nil }).sorted(by: { $0.id < $1.id }) {
      guard let request = task.nextImage, request != task.status.nextImage?.request else { continue }
      guard let node = task.nodeID, alive.contains(node), !task.status.state.isTerminal else { continue }
      var status = task.status
      status.nextImage = ImageFetch(request, failure: failure)
      try report(task, status, from: node)
    }
  }

  /// Advances a random task of a live worker by one state, and reports that.
  mutating func step(_ id: NodeID) throws {
    guard alive.contains(id) else { return }
    obey(id)
    let open = view.tasks(onNode: id).filter { $0.isPlaced && !$0.status.state.isTerminal }.sorted { $0.id < $1.id }
    guard let task = pick(open) else { return }
    var status = task.status
    status.since = now
    if task.desiredState != .running {
      status.state = status.state < .stopping ? .stopping : .shutdown
    } else {
      let fails = number(0..<100) < failureRate
      switch status.state {
      case .assigned: status.state = fails && number(0..<5) == 0 ? .rejected : .preparing
      case .preparing:
        status.state = fails ? .waiting : .starting
        if fails { status.lastExit = ExitStatus(code: -1, reason: "could not start", at: now) }
      case .waiting: (status.attempt, status.state) = (status.attempt + 1, .preparing)
      case .starting: status.state = .running
      case .running where fails && number(0..<10) == 0: status.state = .failed
      default: return
      }
    }
    try report(task, status, from: id)
  }

  /// Updates the worker's container for a task, and stores its status report.
  mutating func report(_ task: ClusterTask, _ status: TaskStatus, from id: NodeID) throws {
    let runs = [.starting, .running, .stopping].contains(status.state)
    containers[id, default: [:]][task.id] =
      runs ? Container(slot: "\(task.serviceName).\(task.slot)", state: status.state) : nil
    let report = StatusReport(node: id, update: TaskStatusUpdate(taskID: task.id, status: status))
    let time = now
    try update { _ = try StatusReport.apply([report], to: &$0, now: time) }
    obey(id)
  }
}

/// A counter for task ids.
private final class Counter {
  private var value: Int
  init(_ value: Int) { self.value = value }
  func next() -> Int {
    value += 1
    return value
  }
}
