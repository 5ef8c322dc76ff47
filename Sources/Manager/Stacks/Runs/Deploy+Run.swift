import ClusterModel
import ClusterStore
import DataRules
import Ingress
import ManagerCore
import Orchestration

/// The part of a deploy that `compose run` needs when its Compose file is not deployed yet, or has changed since.
extension Deploy {
  struct RunTemplate {
    /// The service as the deploy would store it.
    var service: ClusterService
    var findings: [Finding] = []
  }

  /// Stores the file's resources and places the service's data as a deploy would, so that a later deploy finds what the
  /// one-off command wrote. A service that is already deployed stays unchanged; a new one is stored as stopped.
  func prepareRun(in transaction: inout StoreTransaction, _ context: Context) throws -> RunTemplate {
    let old = transaction.view.service(named: services[0].spec.name)
    let deployed = old.flatMap { $0.isDormant ? nil : $0 }
    if let old { try Self.checkOwner(of: old.spec, services[0].spec) }
    try requireNoUnfinishedTakeover(in: transaction.view)
    let leftInDocker = try checkDocker(in: transaction.view, context)
    if let stack {
      try transaction.view.stack(stack)?.requireDeployable()
      _ = try resources.checkOwners(forStack: stack, in: transaction.view)
    }
    var plan = dataPlan(in: transaction.view, context)
    plan.remakesPaths = deployed == nil
    var services = services
    if let deployed {
      services[0].spec.standbys = deployed.spec.standbys
      services[0].spec.defaultStandby = deployed.spec.defaultStandby
      services[0].spec.declinedStandbys = deployed.spec.declinedStandbys
      services[0].spec.isDisposable = deployed.spec.isDisposable
    }
    if old == nil || old?.spec.labels[ServiceSpec.undeployedLabel] != nil {
      services[0].spec.labels[ServiceSpec.undeployedLabel] = "true"
      // The store gives a mesh port to one service only, and a run never opens its ports on other nodes.
      for index in services[0].spec.task.ports.indices { services[0].spec.task.ports[index].isMesh = false }
    }
    var relative = RelativePaths(plan: plan)
    if !services[0].relativeMounts.isEmpty { try relative.resolve(&services, in: &transaction) }
    _ = try resources.apply(to: &transaction, context)
    let service = try Self.store(services[0], in: &transaction, now: context.now)
    let findings = try relative.findings + plan.apply(to: [service.id], in: &transaction)
    if let deployed {
      try Self.requireSameData(of: deployed, in: transaction)
      try transaction.put(deployed)
    }
    _ = try IngressRules.claimHosts(of: [service.id], in: &transaction)
    if let stack, transaction.view.stack(stack) == nil { try StackRecords.syncStack(stack, in: &transaction) }
    try StackMachines.record(self, in: &transaction)
    return RunTemplate(service: service, findings: findings.filter { $0.severity == .warning } + leftInDocker)
  }

  private static func store(
    _ declared: Service, in transaction: inout StoreTransaction, now: Timestamp
  ) throws -> ClusterService {
    var service: ClusterService
    if let old = transaction.view.service(named: declared.spec.name) {
      let update = ServiceUpdate(to: declared.spec, version: old.meta.version)
      service = try update.apply(to: old, in: &transaction, now: now)
      service.takePulledImage(since: old, at: now)
    } else {
      service = try ServiceCreation.createService(id: declared.newID, spec: declared.spec, in: &transaction)
      service.waitsToStart = true
      service.request(.stop)
    }
    try transaction.put(service)
    try StartGate.refuseStartCycle(of: service, in: transaction.view)
    try FixedAddressRules.check(of: service, in: transaction.view)
    return service
  }

  /// Throws if preparing the run would stop a task or detach the deployed service's data. Only a deploy may do that.
  private static func requireSameData(of service: ClusterService, in transaction: StoreTransaction) throws {
    let view = transaction.view
    let stopsTask = transaction.base.tasks.contains { $0.desiredState != view.task($0.id)?.desiredState }
    let kept = Set(MountResolver(view).data(of: service).map(\.record.placeText))
    let losesData = MountResolver(transaction.base).data(of: service).contains {
      $0.record.hasData && !kept.contains($0.record.placeText)
    }
    guard stopsTask || losesData else { return }
    throw WarrenError(
      .failedPrecondition,
      "nothing was run; the file changes where the data of \(service.spec.name) is; deploy it first")
  }
}
