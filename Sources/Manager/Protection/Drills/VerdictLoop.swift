import ClusterModel
import ClusterStore
import ManagerCore
import Stacks

/// Waits for the `DeployVerdict` on a drill, a rehearsal or the deploy of an update.
struct VerdictLoop {
  /// How long a start may make no progress, on top of the times that the services' checks and policies allow.
  static let stallLimit = Duration.seconds(15 * 60)
  /// How long a service may take to reconnect after another service that it uses was replaced.
  private static let recoveryLimit = Duration.seconds(120)
  /// After this time without progress, the progress message names what is awaited.
  private static let quietTime = Duration.seconds(15)

  let context: OperationContext
  let id: OperationID
  let step: String
  /// The name of each copy's original, keyed by the copy's name.
  var originals: [String: String] = [:]

  private var store: ClusterStore { context.store }

  /// - Parameter subject: reads the services, and what is required of them, from the current store.
  /// - Returns: nil once the services are up.
  func failure(
    of subject: (StoreView) throws -> (services: [ClusterService], watch: DeployVerdict.Watch)
  ) async throws -> ContainerFailure? {
    let since = store.now()
    var listening: [TaskID: Set<UInt16>] = [:]
    var reached: Set<String> = []
    var stall = Stopwatch(context.clock)
    var recovery = stall
    while true {
      let view = store.view
      let (services, asked) = try subject(view)
      var watch = asked
      let tasks = services.flatMap { service in
        view.tasks(ofService: service.id).filter { $0.revision == watch.rollouts[service.id]?.to ?? service.revision }
      }
      watch.listening = listening
      for task in tasks where task.isMeantToRun && !watch.closedPorts(of: task).isEmpty {
        listening[task.id] = await context.listeningPorts(of: task)
      }
      watch.listening = listening
      let verdict = DeployVerdict(
        of: services.map(\.id), in: view, since: since, now: store.now(), waitsForNodes: false, watch: watch)
      for task in tasks where reached.insert(task.displayName).inserted { stall = Stopwatch(context.clock) }
      if !verdict.waiting.isEmpty { recovery = Stopwatch(context.clock) }
      guard let problem = verdict.failures.first ?? verdict.waiting.first ?? verdict.recovering.first else {
        return nil
      }
      let servers = watch.servers.keys.compactMap(view.service).flatMap(view.wantedTasks)
      let failure = describe(problem, among: tasks, or: servers)
      let limit = max(Self.stallLimit, watch.patience ?? .zero) + Self.ownTime(of: services, tasks)
      let isLate = verdict.waiting.isEmpty ? recovery.elapsed > Self.recoveryLimit : stall.elapsed > limit
      if isLate || !verdict.failures.isEmpty { return failure }
      let reason = stall.elapsed > Self.quietTime ? "; \(failure.details.prefix(200))" : ""
      context.activity.report(CopyProgress(step + reason), of: id)
      try await context.pause()
    }
  }

  private func describe(_ problem: DeployVerdict.Problem, among new: [ClusterTask], or others: [ClusterTask])
    -> ContainerFailure
  {
    let task = (others + new.sorted(on: \.meta.createdAt)).last { $0.displayName == problem.name }
    let name = task?.serviceName ?? problem.name
    return ContainerFailure(problem, of: originals[name] ?? name, task: task)
  }

  private static func ownTime(of services: [ClusterService], _ tasks: [ClusterTask]) -> Duration {
    let ofPolicy = services.map { $0.rolloutPolicy.delay + $0.rolloutPolicy.monitor }.max() ?? .zero
    return ofPolicy + (tasks.compactMap(\.readinessCheck?.startPeriod).max() ?? .zero)
  }
}

extension OperationContext {
  /// The ports on which the task listens, or nil if its node cannot tell.
  func listeningPorts(of task: ClusterTask) async -> Set<UInt16>? {
    guard let node = task.nodeID else { return nil }
    return try? await operations(on: node, needing: .operability).listeningPorts(of: task.id)
  }

  /// The ports on which every task of a running service listens. Empty while some node is too old to be asked, since
  /// the service's next task may be placed on that node.
  func listeningPorts(of service: ClusterService) async -> Set<UInt16> {
    let view = store.view
    guard view.isServing(service), view.nodes.allSatisfy({ $0.description.featureLevel >= .operability }) else {
      return []
    }
    var common: Set<UInt16>?
    for task in view.wantedTasks(of: service) {
      let ports = await listeningPorts(of: task) ?? []
      common = common?.intersection(ports) ?? ports
    }
    return common ?? []
  }
}
