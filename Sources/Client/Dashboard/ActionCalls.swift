import ClusterModel
import GRPCCore
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// Makes the API calls of a dashboard button.
struct ActionCalls {
  let client: WarrenClient
  let call: CallOptions

  private var plans: ActionPlans { ActionPlans(client: client, call: call) }
  private var updates: UpdateCalls { UpdateCalls(client: client, call: call) }

  func perform(_ action: DashboardAction, on target: String, value: UInt32) async throws -> ActionReceipt {
    switch action {
    case .scale: try receipt([try await client.scaleService(target, to: value).service.wire])
    case .restart: try await replaceTasks(of: target)
    case .restartContainers: try receipt(try await client.control(.restart, services: [target], call))
    case .start: try receipt(try await client.control(.start, services: [target], call))
    case .stop: try receipt(try await client.control(.stop, services: [target], call))
    case .promote: try await changeRollout(of: target, .promote(true))
    case .rollBack: try await changeRollout(of: target, .rollBackTo(UInt64(value)))
    case .startStack: try receipt(try await client.control(.start, stack: target, call))
    case .stopStack: try receipt(try await client.control(.stop, stack: target, call))
    case .restartStack: try receipt(try await client.control(.restart, stack: target, call))
    case .updateStack: ActionReceipt(work: .operation(try await client.startUpdate(.with { $0.stack = target }, call)))
    case .rollBackStack: try await rollBack(target, from: UInt64(value))
    case .planDataRollback: try await rollBackData(of: target, from: nil)
    case .rollBackData: try await rollBackData(of: target, from: UInt64(value))
    case .backUpStack: ActionReceipt(work: .backup(stack: target))
    case .backUpAll: ActionReceipt(work: .backup(stack: ""))
    case .checkStack: try await updates.check(stack: target)
    case .checkAll: try await updates.check(stack: "")
    case .planStackUpdate: try await updates.plan(stack: target)
    case .planUpdateAll: try await updates.plan(stack: "")
    case .updateAll: try await updates.updateAll(confirming: value)
    case .planRollback: ActionReceipt(notes: try await plans.rollback(ofService: target, to: UInt64(value)))
    case .planStackRollback: ActionReceipt(notes: try await plans.rollback(ofStack: target))
    case .planDrain: ActionReceipt(notes: try await plans.drain(of: target))
    case .silence: try await silence(target, hours: value)
    case .drain: try await change(node: target, to: .drain)
    case .activate: try await change(node: target, to: .active)
    }
  }

  private func receipt(_ services: [Warren_V1_Service], _ findings: [Warren_V1_Finding] = []) throws -> ActionReceipt {
    let notes = try findings.map(Finding.init(wire:)).filter { !$0.isChange }.map(\.text)
    return ActionReceipt(notes: notes, work: .convergence(services))
  }

  private func replaceTasks(of name: String) async throws -> ActionReceipt {
    let service = try await client.service(name, call)
    let request = Warren_V1_UpdateServiceRequest.with {
      $0.id = service.id
      $0.version = service.meta.version
      $0.spec = service.spec
      $0.force = true
      $0.requestID = newRequestID()
    }
    return try receipt([try await client.call { try await $0.updateService(request, options: call) }.service])
  }

  private func changeRollout(
    of name: String, _ change: Warren_V1_ChangeRolloutRequest.OneOf_Action
  ) async throws -> ActionReceipt {
    let answer = try await client.changeRollout(name, change, call)
    return try receipt([answer.service], answer.findings)
  }

  private func rollBack(_ stack: String, from deploy: UInt64) async throws -> ActionReceipt {
    let answer = try await client.rollBackStack(stack, from: deploy, to: nil, call)
    return try receipt(answer.services, answer.findings)
  }

  /// - Parameter deploy: the deploy that must still be the current one; nil to only plan.
  private func rollBackData(of stack: String, from deploy: UInt64?) async throws -> ActionReceipt {
    var request = try RestoreRequest(rollingBack: stack, to: nil, among: try await client.stack(stack, call).deploys)
    if let deploy { request.rollback?.from = deploy }
    let answer = try await client.startRestore(request, isDryRun: deploy == nil, .defaults)
    guard deploy == nil else { return ActionReceipt(work: .operation(answer.operation)) }
    let plan = try answer.findings.map(Finding.init(wire:)).map { $0.isChange ? "replace \($0.text)" : $0.text }
    return ActionReceipt(notes: plan + [request.rollbackQuestion])
  }

  private func silence(_ target: String, hours: UInt32) async throws -> ActionReceipt {
    let request = Warren_V1_SilenceAlertsRequest.with {
      $0.target = target
      $0.duration = Duration.seconds(3600 * Int64(hours)).wire
    }
    _ = try await client.call { try await $0.silenceAlerts(request, options: call) }
    return ActionReceipt()
  }

  private func change(node: String, to availability: Warren_V1_Availability) async throws -> ActionReceipt {
    if availability == .drain { try await client.requireSafeDrain(of: node, movesVolumes: false, call) }
    let request = Warren_V1_UpdateNodeRequest.with {
      $0.id = node
      $0.availability = availability
    }
    _ = try await client.call { try await $0.updateNode(request, options: call) }
    guard availability == .drain else { return ActionReceipt() }
    // Its tasks have left once every service is whole again.
    let names = Set(try await client.allTasks(service: "", node: node, currentOnly: false, call).map(\.serviceName))
    let services = try await client.allServices(call).filter { names.contains($0.spec.name) }
    return ActionReceipt(work: .drain(node: node, services))
  }
}
