import ClusterModel
import GRPCCore
import WarrenAPI
import WarrenProto

/// The lines in which the question of a rollback or a drain names what it will change.
struct ActionPlans {
  let client: WarrenClient
  let call: CallOptions

  /// - Parameter revision: 0 for the previous one.
  func rollback(ofService name: String, to revision: UInt64) async throws -> [String] {
    let service = try await client.service(name, call)
    let number = revision == 0 ? service.rollout.fromRevision : revision
    let image = service.spec.task.container.image
    let earlier = service.history.first { $0.number == number }?.task.container.image ?? image
    var change = earlier == image ? [] : ["\(name): \(image) → \(earlier)"]
    if earlier == image, let digest = service.imageDigests[number], digest != service.imageDigests[service.revision] {
      change = ["\(name) returns to an earlier image of \(image)."]
    }
    guard let stack = service.stack else { return change }
    let summary = try await unlessMissing { try await client.stack(stack, call).summary }
    return change + (summary.map(Self.pause) ?? [])
  }

  func rollback(ofStack name: String) async throws -> [String] {
    let stack = try await client.stack(name, call)
    guard let current = stack.deploys.first, let target = stack.deploys.first(where: { $0.number == current.previous })
    else { return [] }
    let undone = stack.deploys.filter { $0.number > target.number }.flatMap(\.changes).map(\.name)
    let running = try await client.allServices(stack: name, call).indexed(by: \.spec.name)
    func hasMoved(_ service: String) -> Bool {
      guard let now = running[service], let digest = current.previousDigests[service] else { return false }
      return digest != now.imageDigests[now.revision]
    }
    let changes = Set(undone).sorted().map { name in
      switch (current.images[name], target.images[name]) {
      case (let image?, let earlier?) where image != earlier: "\(name): \(image) → \(earlier)"
      case (let image?, _?) where hasMoved(name): "\(name) returns to an earlier image of \(image)."
      case (_?, nil): "\(name) is deleted."
      default: "\(name) returns to what it was."
      }
    }
    return changes + Self.pause(of: stack.summary)
  }

  private static func pause(of stack: Warren_V1_StackSummary) -> [String] {
    stack.follow.isEmpty ? [] : ["Pushes to git are then not deployed, until you deploy \(stack.name) by hand."]
  }

  func drain(of node: String) async throws -> [String] {
    let loss: Warren_V1_NodeLoss
    do { loss = try await client.loss(of: node, isDrain: true, call) } catch let error as WarrenError {
      // A node that is down gives no forecast. The drain works all the same.
      return ["There is no forecast: \(error.message)"]
    }
    guard loss.drainObstacles.isEmpty else {
      return loss.drainObstacles.map { "\($0)." } + [
        "So this drain is refused. Run 'warren node drain \(node)' with --move-volumes or --force."
      ]
    }
    let effects = loss.effects.filter { ["service", "job"].contains($0.kind) }
    func line(_ head: String, _ verdicts: LossVerdict...) -> [String] {
      let names = effects.filter { verdicts.contains($0.outcome) }.map(\.name)
      return names.isEmpty ? [] : ["\(head): \(names.abridgedList)."]
    }
    let stops = effects.filter { $0.outcome == .stops }.map { "\($0.name) stops: \($0.reason)." }
    let lines = [
      stops, line("Starts elsewhere without its data", .startsEmpty), line("Moves", .moves, .failsOver),
      line("Stays and keeps running, beside its data", .stays),
    ].flatMap(\.self)
    return lines.isEmpty ? ["Every service keeps serving."] : lines
  }
}
