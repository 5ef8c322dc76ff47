import ClusterModel
package import ClusterStore
import OCI
import WarrenAPI
import WarrenProto

extension Deployer {
  /// Removes other stacks' objects from a list or a stream. Calls that name a single object have already been checked
  /// by `admit`.
  /// - Returns: nil if nothing of the message is left.
  package func narrow<Answer: Sendable>(_ answer: Answer, in view: StoreView) -> Answer? {
    let ownership = StackOwnership(stacks: stacks, view: view)
    // A service's last changes arrive after it has been deleted, when its labels are gone. In that case, decide
    // ownership by the service's name.
    func isOwn(_ service: String) -> Bool {
      view.service(named: service).map { ownership.owns($0.spec.labels) } ?? ownership.mayCreate(service)
    }
    switch answer {
    case var list as Warren_V1_ListServicesResponse:
      list.services.removeAll { !ownership.owns($0.spec.labels) }
      list.tallies = Dictionary(list.services.map { ($0.id, $0.tally) }) { $1 }
      return list as? Answer
    case var list as Warren_V1_ListStacksResponse:
      list.stacks.removeAll { !stacks.contains($0.name) }
      return list as? Answer
    case var list as Warren_V1_ListTasksResponse:
      list.tasks.removeAll { !isOwn($0.serviceName) }
      return list as? Answer
    case let change as Warren_V1_WatchTasksResponse:
      return !change.hasTask || isOwn(change.task.serviceName) ? answer : nil
    case var list as Warren_V1_ListUsageResponse:
      list.usage.removeAll { !$0.taskID.isEmpty && !isOwn($0.service) }
      list.history.removeAll { !$0.isNode && !isOwn($0.name) }
      return list as? Answer
    case var list as Warren_V1_ListVolumesResponse:
      list.volumes.removeAll { volume in
        let belongsToStacks = ownership.owns(volume.labels) || stacks.contains(volume.origin.project)
        return !belongsToStacks && !volume.services.contains(where: isOwn)
      }
      return list as? Answer
    case var list as Warren_V1_ListNetworksResponse:
      list.networks.removeAll { !ownership.owns($0.labels) }
      return list as? Answer
    case var list as Warren_V1_ListSecretsResponse:
      list.secrets.removeAll { !ownership.owns($0.labels) }
      return list as? Answer
    case var list as Warren_V1_ListImagesResponse:
      list.images.removeAll { image in
        guard let name = try? ImageReference(image.reference) else { return true }
        return !ownership.mayLoad(name) && !ownership.users(of: name).contains { ownership.owns($0.labels) }
      }
      return list as? Answer
    case var list as Warren_V1_ListOperationsResponse:
      list.operations.removeAll { ![.pruneStack, .updateStack].contains($0.kind) || !stacks.contains($0.subject) }
      list.operations = list.operations.map { narrow(operation: $0, ownership) }
      return list as? Answer
    case var one as Warren_V1_GetOperationResponse:
      one.operation = narrow(operation: one.operation, ownership)
      return one as? Answer
    case var list as Warren_V1_ListAuditResponse:
      // Identify the deployer's own calls by serial number, because another team's context may have the same name.
      list.records.removeAll { record in
        let concernsOnlyOwnStacks = !record.stacks.isEmpty && stacks.isSuperset(of: record.stacks)
        return record.serial != serial && !concernsOnlyOwnStacks
      }
      let paths = ForeignPaths(ownership)
      for (index, record) in list.records.enumerated() {
        if record.serial != serial { list.records[index].command = "" }
        list.records[index].reason = paths.hiding(in: record.reason)
      }
      return list as? Answer
    case var deploy as Warren_V1_ApplyServicesResponse:
      let paths = ForeignPaths(ownership)
      deploy.findings = deploy.findings.map(paths.hiding)
      deploy.changes = deploy.changes.map(paths.hiding)
      deploy.warnings = deploy.warnings.map(paths.hiding)
      deploy.gaps = narrow(gaps: deploy.gaps, isOwn, in: view)
      return deploy as? Answer
    case let loss as Warren_V1_NodeLoss:
      return narrow(loss: loss, in: view) as? Answer
    case var change as any AnswerWithFindings:
      change.findings = change.findings.map(ForeignPaths(ownership).hiding)
      return change as? Answer
    case let ingress as Warren_V1_GetIngressResponse:
      return Warren_V1_GetIngressResponse.with {
        if ingress.hasSettings { $0.settings = .init() }
        $0.problems = ingress.hasSettings ? [] : ingress.problems
        $0.hosts = ingress.hosts.filter { isOwn($0.service) }
        $0.nextPageToken = ingress.nextPageToken
      } as? Answer
    case let status as Warren_V1_GetStatusResponse:
      return narrow(status: status, isOwn, in: view) as? Answer
    case let event as Warren_V1_Event:
      let isOfOwnStack = event.kind == .stack && stacks.contains(event.id)
      let isOfOwnService = [.service, .task].contains(event.kind) && isOwn(event.serviceName)
      return isOfOwnStack || isOfOwnService || event.kind == .node ? answer : nil
    default: return answer
    }
  }

  /// Hides the directories of other stacks in an error's message.
  package func narrow(error: any Error, in view: StoreView) -> any Error {
    guard var error = error as? WarrenError else { return error }
    error.message = ForeignPaths(StackOwnership(stacks: stacks, view: view)).hiding(in: error.message)
    return error
  }

  private func narrow(operation: Warren_V1_Operation, _ ownership: StackOwnership) -> Warren_V1_Operation {
    let paths = ForeignPaths(ownership)
    var operation = operation
    operation.findings = operation.findings.map(paths.hiding)
    operation.error = paths.hiding(in: operation.error)
    return operation
  }

  private func narrow(
    status: Warren_V1_GetStatusResponse, _ isOwn: (String) -> Bool, in view: StoreView
  ) -> Warren_V1_GetStatusResponse {
    .with {
      $0.conditions = status.conditions.filter { !stacks.isDisjoint(with: $0.stacks) }.map { condition in
        var condition = condition
        condition.stacks.removeAll { !stacks.contains($0) }
        condition.services.removeAll { !isOwn($0) }
        return condition
      }
      $0.healthy = $0.conditions.isEmpty
      $0.incidents = status.incidents.filter { isOwn($0.service) }
      $0.outages = status.outages
      $0.skippedStacks = status.skippedStacks.filter { stacks.contains($0.name) }
      $0.nodes = status.nodes
      $0.services = UInt32(clamping: view.services.count { isOwn($0.spec.name) })
      $0.gaps = narrow(gaps: status.gaps, isOwn, in: view)
      $0.drainedServices = status.drainedServices.filter(isOwn)
      guard status.hasForecast else { return }
      $0.forecast = status.forecast
      $0.forecast.losses = status.forecast.losses.map { narrow(loss: $0, in: view) }.filter { !$0.effects.isEmpty }
    }
  }

  private func narrow(
    gaps: [Warren_V1_ProtectionGap], _ isOwn: (String) -> Bool, in view: StoreView
  ) -> [Warren_V1_ProtectionGap] {
    let paths = ForeignPaths(StackOwnership(stacks: stacks, view: view))
    return gaps.filter { stacks.contains($0.subject) || isOwn($0.subject) }.map { gap in
      var gap = gap
      gap.summary = paths.hiding(in: gap.summary)
      gap.nextStep = paths.hiding(in: gap.nextStep)
      return gap
    }
  }

  private func narrow(loss: Warren_V1_NodeLoss, in view: StoreView) -> Warren_V1_NodeLoss {
    let paths = ForeignPaths(StackOwnership(stacks: stacks, view: view))
    var loss = loss
    loss.effects = loss.effects.filter { stacks.contains($0.stack) }.map { effect in
      var effect = effect
      effect.reason = paths.hiding(in: effect.reason)
      effect.advice = paths.hiding(in: effect.advice)
      return effect
    }
    return loss
  }
}

private protocol AnswerWithFindings {
  var findings: [Warren_V1_Finding] { get set }
}

extension Warren_V1_ChangeRolloutResponse: AnswerWithFindings {}
extension Warren_V1_RollBackStackResponse: AnswerWithFindings {}
extension Warren_V1_StartRunResponse: AnswerWithFindings {}
extension Warren_V1_UpdateServiceResponse: AnswerWithFindings {}
