import ClusterModel
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Stacks

/// The commands on services and stacks. Each does what its handler in `ManagerAPI` does, and lets no time pass.
extension DataCluster {
  /// Models `stack deploy`, or for a file without a stack `service create` or `service update`.
  /// - Parameter usesLocal: gives `--use-local` for every relative path.
  @discardableResult
  func deploy(
    _ file: DataFile, from client: DataClient = .laptop, prunes: Bool = false, usesLocal: Bool = false
  ) throws -> [Finding] {
    if isOld { return try createInOldShape(file, from: client) }
    let local = client.machine.map(machine)
    let renews = usesLocal && local != nil
    let specs = file.services.map { file.spec(of: $0, from: client) }
    guard let stack = file.stack else { return try createOrUpdate(specs[0], on: local?.id) }
    var request = file.request(prunes: prunes)
    request.localNodeID = local?.id.rawValue ?? ""
    for (service, spec) in zip(file.services, specs) {
      var change = Warren_V1_ServiceChange()
      change.version = view.service(named: spec.name)?.meta.version ?? 0
      change.spec = spec.wire
      change.spreadsReplicas = service.hasDeployReplicas && service.replicas ?? 1 > 1
      change.relativeMounts = relativeMounts(of: spec, on: local, usesLocal: renews)
      request.changes.append(change)
    }
    let deploy = try Deploy(request, newID: newID)
    return try change(specs.map(\.name), givesUp: renews) {
      let findings = try commit(deploy)
      judge.noteDeploy(of: file, stack: stack)
      return findings
    }
  }

  @discardableResult
  func rollBack(stack: String) throws -> [Finding] {
    let deploy = try Deploy(rollingBack: stack, to: nil, in: view, sealer: sealer, newID: newID)
    return try change(deploy.services.map(\.spec.name)) { try commit(deploy) }
  }

  @discardableResult
  func rollBack(service name: String) throws -> [Finding] {
    var service = try find(name)
    let plan = DataPlan(survey: ask(DataSurvey.pathsToSurvey(forRollbackOf: service, in: view)), now: now)
    return try change([name]) {
      try update { transaction in
        try service.requireChangeable()
        try service.rollBack(to: nil, at: now)
        try transaction.put(service)
        return try plan.apply(toRollbackOf: service, in: &transaction)
      }
    }
  }

  @discardableResult
  func scale(_ name: String, to replicas: Int) throws -> [Finding] {
    try update(name, .with { $0.replicas = UInt32(replicas) })
  }

  /// Models `service update --force`.
  @discardableResult
  func restart(_ name: String) throws -> [Finding] {
    var request = Warren_V1_UpdateServiceRequest()
    request.spec = try find(name).spec.wire
    request.force = true
    return try update(name, request)
  }

  /// Models `service update --renew-anonymous-volumes`.
  func renew(_ name: String, now isFinal: Bool = false) throws {
    var request = Warren_V1_UpdateServiceRequest()
    request.spec = try find(name).spec.wire
    request.renewAnonymousVolumes = true
    request.now = isFinal
    try find(name).requireChangeable()
    let account = judge.account
    judge.noteRenewal(of: name, isFinal: isFinal)
    do { try update(name, request) } catch {
      judge.account = account
      throw error
    }
  }

  func delete(service name: String) throws {
    var service = try find(name)
    service.deleting = true
    try update { try $0.put(service) }
    try dropPaths(of: [name])
  }

  @discardableResult
  func delete(stack: String, withVolumes: Bool = false, now isFinal: Bool = false) throws -> OperationID {
    if withVolumes { try RestoreWait.refuse("delete the volumes of a stack", in: view) }
    let id = try update {
      try StackOperations.startDeletion(of: stack, volumes: !withVolumes ? nil : isFinal ? .delete : .trash, in: &$0)
    }
    if withVolumes { judge.noteDeletionOfVolumes(ofStack: stack, isFinal: isFinal) }
    try dropPaths(of: view.services(ofStack: stack).map(\.spec.name))
    for var volume in view.volumes where bug == .deletesCopies && withVolumes && !volume.isPath {
      volume.origin = nil
      try update { try $0.put(volume) }
    }
    return id
  }

  func find(_ name: String) throws -> ClusterService {
    if let service = view.service(named: name) { return service }
    throw WarrenError(.notFound, "there is no service \(name)")
  }

  /// The survey that a command makes, which the seeded bug `emptySurvey` leaves empty.
  func ask(_ paths: Set<String>?) -> DataSurvey { survey(bug == .emptySurvey ? nil : paths) }

  /// Runs a command that changes these services, and shows its findings to the judge.
  func change(_ names: [String], givesUp: Bool = false, _ body: () throws -> [Finding]) throws
    -> [Finding]
  {
    let before = view
    let hidden: Finding.Kind? = bug == .hidesLeftBehind ? .dataLeftBehind : bug == .hidesSharing ? .dataShared : nil
    let findings = try body().filter { $0.kind != hidden }
    trace += findings.filter(\.isAboutData).map { "#   \($0.kind): \($0.text)" }
    try judge.checkChange(
      .init(services: names, before: before, after: view, findings: findings, givesUp: givesUp))
    return findings
  }

  private func commit(_ deploy: Deploy) throws -> [Finding] {
    let context = Deploy.Context(sealer: sealer, now: now, survey: ask(deploy.pathsToSurvey(in: view)))
    return try update { try deploy.apply(to: &$0, context) }.findings
  }

  private func createOrUpdate(_ spec: ServiceSpec, on node: NodeID?) throws -> [Finding] {
    guard view.service(named: spec.name) == nil else {
      return try update(spec.name, .with { $0.spec = spec.wire }, on: node)
    }
    let plan = DataPlan(survey: ask(DataSurvey.pathsToSurvey(for: [spec], in: view)), localNode: node, now: now)
    let id: ServiceID = newID()
    return try change([spec.name]) {
      try update { transaction in
        _ = try ServiceCreation.createService(id: id, spec: spec, in: &transaction)
        return try plan.apply(to: [id], in: &transaction)
      }
    }
  }

  @discardableResult
  func update(_ name: String, _ request: Warren_V1_UpdateServiceRequest, on node: NodeID? = nil) throws -> [Finding] {
    let old = try find(name)
    let asked = try ServiceUpdate(request)
    let plan = DataPlan(survey: ask(asked.pathsToSurvey(for: old, in: view)), localNode: node, now: now)
    return try change([name]) {
      try update { transaction in
        let new = try asked.apply(to: old, in: &transaction, now: now)
        try transaction.put(new)
        return try plan.apply(to: old.id, releasingPins: false, in: &transaction)
      }
    }
  }

  private func relativeMounts(of spec: ServiceSpec, on machine: ModelMachine?, usesLocal: Bool)
    -> [Warren_V1_RelativeMount]
  {
    spec.task.container.mounts.compactMap { mount in
      guard let origin = origin(of: mount, in: spec) else { return nil }
      var wire = Warren_V1_RelativeMount()
      wire.target = mount.target
      wire.origin = origin.wire
      wire.hasContent_p = machine?.disk.state(of: mount.source) == .hasContent
      wire.useLocal = usesLocal
      return wire
    }
  }

  func origin(of mount: Mount, in spec: ServiceSpec) -> ClusterVolume.Origin? {
    let path = spec.task.variable(mount.target.dropFirst())
    return path.map { ClusterVolume.Origin(project: spec.stack ?? "", path: $0) }
  }

  private func dropPaths(of names: [String]) throws {
    for record in view.volumes where bug == .dropsPaths && record.isPath {
      if names.contains(where: { record.hasUser($0) }) { try update { try $0.remove(record) } }
    }
  }
}
