import ClusterModel
import Deploying
import Manifests
import WarrenProto

/// Runs a takeover's deploys as a dry run, to learn whether the leader would accept them and place every service.
struct DeployPreview {
  let plan: TakeoverPlan
  /// The node that receives the copies of the volumes.
  let node: NodeID
  let deployment: Deployment

  private static let refusals: [WarrenError.Code] = [
    .invalidArgument, .notFound, .alreadyExists, .failedPrecondition, .resourceExhausted,
  ]

  func findings(after record: TakeoverRecord) async throws -> TakeoverFindings {
    var result = TakeoverFindings()
    // These objects do not count as missing, because the takeover creates them before it deploys.
    let planned =
      plan.volumes.map { ObjectName(.volume, $0.record.name) } + plan.networks.map { ObjectName(.network, $0.name) }
      + (plan.swarm?.secrets.keys.sorted() ?? [])
    for project in plan.projects {
      var request = project.request(after: record)
      for index in request.documents.services.indices { prepare(&request.documents.services[index].spec, of: project) }
      request.stoppedServices = []
      do {
        let findings = try await deployment.findings(about: request)
        let missing = findings.filter {
          // That Swarm runs the stack is no obstacle to taking it from Swarm.
          let isLeft = $0.kind == .leftInDocker && ($0.object.kind == .volume || plan.swarm == nil)
          return (isLeft || $0.kind == .missingExternal) && !planned.contains($0.object)
        }
        result.obstacles += (missing + findings.filter { $0.kind == .unplaceable }).map(\.text)
        result.warnings += findings.filter { $0.kind == .portTaken }.map(\.text)
        if plan.swarm != nil { result.warnings += Self.warnings(aboutData: findings, of: request) }
        result.warnings += request.documents.services.flatMap { $0.spec.warnings(among: deployment.nodes) }
      } catch let error as WarrenError where Self.refusals.contains(error.code) {
        result.obstacles.append("the deploy of \(project.project.name) would be refused: \(error.message)")
      }
    }
    return result
  }

  /// Says where Warren treats data differently than Swarm, which starts a task on any node, with or without its data.
  private static func warnings(aboutData findings: [Finding], of request: DeployRequest) -> [String] {
    let unprotected = request.documents.services.map(\.spec).filter { $0.standbys.isEmpty && $0.defaultStandby == nil }
    return findings.filter { $0.isAboutData && $0.severity == .warning }.map { finding in
      let advisesFailover = finding.kind == .standby && unprotected.contains { $0.name == finding.object.name }
      let cost = "; with that it is stopped while its node reaches neither the leader nor the standby's node"
      return finding.text + (advisesFailover ? cost : "")
    }
  }

  /// The services that reserve memory or CPUs, reduced to the settings that decide whether they fit on the nodes.
  var reservingServices: [ServiceSpec] {
    plan.projects.flatMap { project in
      project.request(after: TakeoverRecord(stacks: plan.stacks)).documents.services.compactMap { service in
        var full = service.spec
        guard full.task.reservations != Resources(), full.schedule == nil else { return nil }
        prepare(&full, of: project)
        var spec = ServiceSpec(name: full.name, task: TaskSpec(container: ContainerSpec(image: service.image)))
        spec.mode = full.mode
        spec.task.reservations = full.task.reservations
        spec.task.placement = full.task.placement
        if plan.swarm == nil, !full.task.writtenPaths.isEmpty { pin(&spec) }
        return spec
      }
    }
  }

  func obstacles(toPlacing services: [ServiceSpec]) async throws -> [String] {
    try await deployment.findings(about: services).filter { $0.kind == .unplaceable }.map(\.text)
  }

  private func prepare(_ spec: inout ServiceSpec, of project: ProjectPlan) {
    // Give a stopped service no replicas, so that it does not compete with the others for ports and memory.
    if project.stoppedServices.contains(spec.name) { spec.mode = .replicated(replicas: 0) }
    if let constraints = plan.swarm?.constraints[spec.name] {
      spec.task.placement.constraints = constraints
      return
    }
    let names = spec.task.namedVolumes.map(\.source)
    let hasCopy = plan.volumes.filter { $0.source != nil }.map(\.record).contains {
      names.contains($0.name) || $0.owner.serviceName == spec.name
    }
    if hasCopy { pin(&spec) }
  }

  /// Constrains the service to this node, because the leader does not know yet that its data will be here.
  private func pin(_ spec: inout ServiceSpec) {
    guard deployment.nodes.count(where: \.isWorker) > 1, spec.mode != .global else { return }
    spec.task.placement.constraints = (spec.task.placement.constraints + ["node.id==\(node)"]).distinct(by: \.self)
  }
}
