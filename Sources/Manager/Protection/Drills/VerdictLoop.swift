import ClusterModel
import ClusterStore
import ManagerCore
import Stacks

/// Waits until `DeployVerdict` decides whether the services of a drill, a rehearsal or an update have come up.
struct VerdictLoop {
  /// How long starting services may make no progress, beyond the time that their health checks and policies allow.
  static let stallLimit = Duration.seconds(15 * 60)
  /// How long a service may take to reconnect after another service that it uses was replaced.
  private static let recoveryLimit = Duration.seconds(120)
  /// After this long without progress, the progress message says what the loop is waiting for.
  private static let quietTime = Duration.seconds(15)

  let context: OperationContext
  let id: OperationID
  let step: String
  /// Maps the name of each copied service to the name of its original.
  var originals: [String: String] = [:]

  private var store: ClusterStore { context.store }

  /// Waits until the services are up or have failed. Returns the failure, or nil if they are up.
  /// - Parameter subject: returns the services and their requirements, given the current store.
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
    return try? await operations(on: node).listeningPorts(of: task.id)
  }

  /// Returns the ports on which all tasks of a running service listen.
  func listeningPorts(of service: ClusterService) async -> Set<UInt16> {
    let view = store.view
    guard view.isServing(service) else { return [] }
    var common: Set<UInt16>?
    for task in view.wantedTasks(of: service) {
      let ports = await listeningPorts(of: task) ?? []
      common = common?.intersection(ports) ?? ports
    }
    return common ?? []
  }
}
