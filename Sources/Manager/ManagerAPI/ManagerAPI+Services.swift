import ClusterModel
import ClusterStore
import Conditions
import DataRules
package import GRPCCore
import Ingress
import ManagerCore
import Orchestration
import Stacks
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func createService(request: Warren_V1_CreateServiceRequest, context: ServerContext) async throws
    -> Warren_V1_CreateServiceResponse
  {
    let spec = try ServiceSpec(wire: request.spec)
    try spec.validate()
    try spec.refuseOwnContainerLabels()
    let id = ServiceID.random()
    let yields = try await checkNodes(for: [spec])
    let survey = await survey(DataSurvey.pathsToSurvey(for: [spec], in: store.view))
    let (made, findings) = try await store.update { transaction -> (ClusterService, [Finding]) in
      if let record = try transaction.outcome(of: "CreateService", requestID: request.requestID) {
        return (try transaction.service(of: record, id: record.objectID), [])
      }
      var service = try ServiceCreation.createService(id: id, spec: spec, in: &transaction)
      if !request.preferredNodeID.isEmpty {
        service.portNode = NodeID(request.preferredNodeID)
        try transaction.put(service)
      }
      if request.noStart {
        try ServiceCreation.withholdStart(of: &service, in: &transaction)
      } else {
        try PortLoans.requireReturned(to: service, in: transaction.view)
      }
      try StartGate.refuseStartCycle(of: service, in: transaction.view)
      try FixedAddressRules.check(of: service, in: transaction.view)
      try transaction.remember("CreateService", requestID: request.requestID, object: id.rawValue)
      let data = try dataPlan(survey, localNode: request.localNodeID).apply(to: [id], in: &transaction)
      return (service, data + (try IngressRules.claimHosts(of: [id], in: &transaction)))
    }
    let view = store.view
    return .with {
      $0.service = serviceAnswer(view.service(made.id) ?? made, in: view)
      $0.findings = (findings + yields).map(\.wire)
    }
  }

  package func updateService(request: Warren_V1_UpdateServiceRequest, context: ServerContext) async throws
    -> Warren_V1_UpdateServiceResponse
  {
    let change = try ServiceUpdate(request)
    let yields = try await checkNodes(for: request.hasSpec ? [ServiceSpec(wire: request.spec)] : [])
    let known = try? store.view.findService(request.id)
    let survey = await survey(known.flatMap { change.pathsToSurvey(for: $0, in: store.view) })
    let (changed, previousReplicas, findings) = try await store.update { transaction in
      if let record = try transaction.outcome(of: "UpdateService", requestID: request.requestID) {
        return (try transaction.service(of: record, id: record.objectID), record.previousReplicas, [Finding]())
      }
      let old = try transaction.view.findService(request.id)
      let new = try change.apply(to: old, in: &transaction, now: store.now())
      try transaction.put(new)
      try AwaitedJobs.followUpdate(ofJob: old, to: new, in: &transaction)
      try StartGate.refuseStartCycle(of: new, in: transaction.view)
      try FixedAddressRules.check(of: new, in: transaction.view)
      let previousReplicas = old.spec.mode.replicas
      try transaction.remember(
        "UpdateService", requestID: request.requestID, object: old.id.rawValue, previousReplicas: previousReplicas)
      let plan = dataPlan(survey, localNode: request.localNodeID)
      let data = try plan.apply(to: old.id, releasingPins: request.releasePins, in: &transaction)
      try Scripts.mark(inStack: new.spec.stack, in: &transaction)
      return (new, previousReplicas, data + (try IngressRules.claimHosts(of: [old.id], in: &transaction)))
    }
    let view = store.view
    return .with {
      $0.service = serviceAnswer(view.service(changed.id) ?? changed, in: view)
      $0.findings = (findings + yields).map(\.wire)
      if let previousReplicas { $0.previousReplicas = UInt32(clamping: previousReplicas) }
    }
  }

  package func changeRollout(request: Warren_V1_ChangeRolloutRequest, context: ServerContext) async throws
    -> Warren_V1_ChangeRolloutResponse
  {
    guard let action = request.action else {
      throw WarrenError(
        .invalidArgument, "no action is given; it has no default; give one of pause, resume, promote and roll_back_to")
    }
    let isRollback = if case .rollBackTo = action { true } else { false }
    let known = isRollback ? try? store.view.findService(request.id) : nil
    let survey = await survey(known.flatMap { DataSurvey.pathsToSurvey(forRollbackOf: $0, in: store.view) })
    let (changed, findings) = try await store.update { transaction -> (ClusterService, [Finding]) in
      if let record = try transaction.outcome(of: "ChangeRollout", requestID: request.requestID) {
        return (try transaction.service(of: record, id: record.objectID), [])
      }
      var service = try transaction.view.findService(request.id)
      try service.requireChangeable()
      switch action {
      case .pause: try service.pauseRollout(because: "paused by hand")
      case .resume: try service.resumeRollout()
      case .promote: try service.promoteRollout(at: store.now())
      case .rollBackTo(let revision):
        let old = service
        let previous = old.spec.task
        try service.rollBack(to: revision == 0 ? nil : revision, because: "rolled back by hand", at: store.now())
        try MountResolver(transaction.view).requireDevices(of: service, addedSince: old)
        try NetworkRules.bindNetworks(of: service.spec, service: service.id, previous: old.spec, in: &transaction)
        try FixedAddressRules.check(of: service, in: transaction.view)
        service.spec.task = try SecretRules.bindSecrets(of: service.spec.task, previous: previous, in: &transaction)
      }
      try transaction.put(service)
      try transaction.remember("ChangeRollout", requestID: request.requestID, object: service.id.rawValue)
      guard isRollback else { return (service, []) }
      try StackSources.noteRollback(ofStack: service.spec.stack, in: &transaction)
      let data = try dataPlan(survey).apply(toRollbackOf: service, in: &transaction)
      let pause = RollbackLimits.pause(by: service.spec, in: transaction.view)
      return (service, data + pause + (try IngressRules.claimHosts(of: [service.id], in: &transaction)))
    }
    let view = store.view
    return .with {
      $0.service = serviceAnswer(view.service(changed.id) ?? changed, in: view)
      $0.findings = findings.map(\.wire)
    }
  }

  /// Marks the service as being deleted. The orchestrator then removes its tasks, and finally the service itself.
  package func deleteService(request: Warren_V1_DeleteServiceRequest, context: ServerContext) async throws
    -> Warren_V1_DeleteServiceResponse
  {
    let id = try await once("DeleteService", request.requestID) { transaction in
      var service = try transaction.view.findService(request.id)
      try UnconfirmedTasks.requireNone(toDelete: [service], in: transaction.view)
      if request.down {
        try DownServices.remember([service], now: store.now(), in: &transaction)
      } else {
        try DownServices.forget(ofStack: service.spec.stack, in: &transaction) { $0.name == service.spec.name }
      }
      service.deleting = true
      try transaction.put(service)
      try IngressRules.requireIngressProxy(in: transaction)
      return service.id.rawValue
    }
    return .with { $0.id = id }
  }

  package func getService(request: Warren_V1_GetServiceRequest, context: ServerContext) async throws
    -> Warren_V1_GetServiceResponse
  {
    let view = try await currentView()
    let service = try view.findService(request.id)
    return .with {
      $0.service = serviceAnswer(service, in: view)
      $0.tally = $0.service.tally
    }
  }

  package func listServices(request: Warren_V1_ListServicesRequest, context: ServerContext) async throws
    -> Warren_V1_ListServicesResponse
  {
    let view = try await currentView()
    let services = request.stack.isEmpty ? Array(view.services) : view.services(ofStack: request.stack)
    // Page by id, because a name may pass to another service during the listing.
    let (page, next) = try Pager(request.page).page(
      services, by: \.id.rawValue, wire: { serviceAnswer($0, in: view, isListed: true) })
    return .with {
      $0.services = page
      for service in page { $0.tallies[service.id] = service.tally }
      $0.nextPageToken = next
    }
  }

  /// For each slot, the node that has its host paths. Clients show the slot as pinned there, though no pin is stored.
  private static func pathNodes(of service: ClusterService, in view: StoreView) -> [UInt32: String] {
    guard let path = service.spec.task.createdPaths.first, service.spec.mode != .global else { return [:] }
    let bindings = DataBindings(view.volumes.filter { $0.isPath && path.isWithin($0.path) }, nodes: view.nodes)
    return service.slots.reduce(into: [:]) { nodes, slot in
      nodes[UInt32(clamping: slot.number)] = bindings.entry(of: path, for: slot)?.record.nodeID?.rawValue
    }
  }

  /// The service as the API shows it, with its task counts and other derived fields.
  func serviceAnswer(_ service: ClusterService, in view: StoreView, isListed: Bool = false) -> Warren_V1_Service {
    let (running, desired) = view.tally(of: service)
    var answer = service.wire
    // A list omits the revisions, whose ten templates would make each entry ten times as large.
    if isListed { answer.revisions = [] }
    answer.pins.merge(Self.pathNodes(of: service, in: view)) { pin, _ in pin }
    answer.waitingFor = StartGate.blockers(of: service, in: view)
    if let check = view.imageCheck(of: service) {
      answer.imageCheck = check.wire
      // An image that came by `pull` and `up`, and was rolled back, is known only from the revisions.
      let tried = check.triedDigests + service.imageDigests.values
      answer.newImageTried = check.newSince != nil && tried.contains(check.tagDigest)
    }
    answer.state = .init(of: service, in: view)
    let wanted = view.wantedTasks(of: service)
    let now = store.now()
    answer.tally = .with {
      $0.running = UInt32(clamping: running)
      $0.desired = UInt32(clamping: desired)
      $0.updated = UInt32(clamping: view.updated(of: service))
      $0.unknown = UInt32(clamping: (wanted + view.openJobRuns(of: service)).count(where: view.isStateUnknown))
      let crashing = wanted.count { $0.isInCrashLoop(at: now) && !view.isOnDownNode($0) }
      $0.crashing = service.control.isStopped ? 0 : UInt32(clamping: crashing)
    }
    return answer
  }
}
