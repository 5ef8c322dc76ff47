import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import Orchestration
import Protection
import Stacks

/// Runs the leader's control loops in a transaction that is never committed. It stands in for the workers only: one
/// that is up stops the tasks that it is told to, and starts those whose image it can get.
struct Simulation {
  /// More passes than any chain of replacements needs.
  private static let mostPasses = 16

  var transaction: StoreTransaction
  var now: Timestamp
  /// The services whose image the node is known to fail to get.
  var missingImages: [NodeID: Set<ServiceID>] = [:]
  var imageShortages: [ServiceID: ImageShortage] = [:]
  /// What each task that has not started lacks.
  private(set) var causes: [TaskID: LossCause] = [:]
  /// The services of which a task has made way for a failover, or has moved with other writers.
  private(set) var makingWay: Set<ServiceID> = []

  var view: StoreView { transaction.view }

  init(_ view: StoreView, now: Timestamp) {
    transaction = StoreTransaction(base: view)
    self.now = now
  }

  /// Plans the services, and places all pending tasks, until the workers have nothing more to report.
  /// - Parameter startsAll: whether the tasks that were already starting get to run too. They may be failing.
  mutating func settle(_ services: [ServiceID], startsAll: Bool = false) throws {
    try AddressRules.admitNodesToNetwork(in: &transaction)
    for _ in 0..<Self.mostPasses {
      let moved = try WriterGroup.moveAll(now: now, in: &transaction)
      makingWay.formUnion(moved)
      let reconciler = Reconciler(now: now, newID: { .random() }, budget: TransactionBudget(bytes: .max))
      let outcome = try reconciler.run(Set(services).union(makingWay).sorted(), placement: true, in: &transaction)
      if let error = outcome.failed.values.first { throw error }
      causes.merge(outcome.unplaced) { $1 }
      makingWay.formUnion(outcome.makingWay)
      var hasReported = !moved.isEmpty
      for task in Set(services).union(makingWay).sorted().flatMap(view.tasksAndRuns)
      where task.isPlaced && view.isReady(task.nodeID) {
        guard !task.status.state.isTerminal else { continue }
        let isNew = transaction.base.task(task.id)?.isPlaced != true
        if !task.isMeantToRun {
          try report(.shutdown, of: task)
        } else if !task.status.isUp, isNew || startsAll, try fetchImage(of: task) {
          try report(.running, of: task)
        } else {
          continue
        }
        hasReported = true
      }
      guard !hasReported else { continue }
      // A task that has only now become pending may let its group move.
      let late = try WriterGroup.moveAll(now: now, in: &transaction)
      if late.isEmpty { return }
      makingWay.formUnion(late)
    }
  }

  mutating func report(_ state: TaskState, of task: ClusterTask) throws {
    var task = task
    task.status.state = state
    task.status.health = nil
    try transaction.put(task)
    for var volume in (task.volumes + task.paths).compactMap({ view.volume($0.volumeID) }) where !volume.hasData {
      volume.hasData = true
      try transaction.put(volume)
    }
  }

  /// Whether the task's node has its image, or gets it from another node, a backup or a registry.
  private mutating func fetchImage(of task: ClusterTask) throws -> Bool {
    guard let node = task.nodeID else { return false }
    causes[task.id] = .image
    if missingImages[node]?.contains(task.serviceID) == true { return false }
    let missing = MissingImage(reference: task.spec.container.image, digest: task.imageDigest)
    if let shortage = imageShortages[task.serviceID] {
      let platform = view.node(node)?.description.architecture
      let hasPeer = shortage.holders.contains {
        view.isReady($0) && view.node($0)?.isOutdated == false && view.node($0)?.description.architecture == platform
      }
      guard shortage.holders.contains(node) || shortage.cause == .registryAway && hasPeer else { return false }
    } else if let record = view.imageRecord(of: missing.reference, pinnedTo: missing.digest),
      ImageSupply(of: missing, name: String(record.name), for: node, in: view) != .registry
    {
      let hasSource =
        record.nodes.contains(node) || record.origin == .registry
        || view.imageSources(record, for: node).contains(where: view.isReady)
        || !ImageBackups.sources(of: record, in: view).isEmpty
      guard hasSource else { return false }
      try ImageRecords.noteCopy(of: record, to: node, in: &transaction)
    }
    causes[task.id] = nil
    return true
  }
}
