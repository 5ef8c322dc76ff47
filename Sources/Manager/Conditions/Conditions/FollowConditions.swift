import ClusterModel
import ClusterStore
import ManagerCore
import Stacks

/// Reports what keeps a push to git from being deployed.
enum FollowConditions {
  /// How long a pass may be silent while it builds or deploys one stack. It covers `Follower.lag`.
  private static let longestStep = Duration.seconds(3600)

  static func find(_ inputs: ConditionInputs) -> [Condition] {
    let view = inputs.view
    // A node that is down has a condition of its own.
    let ofCheckouts = view.nodes.filter { $0.state == .ready }.flatMap { node in
      node.followers.compactMap {
        silence(of: $0, on: node.id, now: inputs.now) ?? problem(of: $0, on: node.id, inputs)
      }
    }
    return ofCheckouts + view.stacks.compactMap { failure(of: $0, inputs) }
  }

  private static func silence(of follower: Follower, on node: NodeID, now: Timestamp) -> Condition? {
    guard let interval = follower.interval, now - follower.lastPassAt > interval * 3 + longestStep else { return nil }
    let command = "warren stack follow \(follower.checkout.shellWord)"
    return Condition(
      "follow-stopped", .warning, .node(node), incident: "follow-\(follower.checkout)", since: follower.lastPassAt,
      summary: "the checkout \(follower.checkout) on node \(node) is no longer followed, so pushes are not deployed",
      nextStep: "run '\(command)' there as its owner, and check its timer; to end following, add --disable")
  }

  private static func problem(of follower: Follower, on node: NodeID, _ inputs: ConditionInputs) -> Condition? {
    guard let problem = follower.problem, !problem.isOfFetch || hasLasted(since: problem.since, follower, inputs)
    else { return nil }
    let (kind, verb) = problem.isOfFetch ? ("follow-fetch-failing", "fetched") : ("follow-blocked", "merged")
    var condition = Condition(
      kind, .warning, .node(node), incident: "\(kind)-\(follower.checkout)", since: problem.since,
      summary: "the checkout \(follower.checkout) on node \(node) cannot be \(verb), so pushes are not deployed",
      nextStep: "correct that, and run there as its owner: warren stack follow \(follower.checkout.shellWord)")
    condition.detail = problem.reason
    condition.sendsDetail = true
    return condition
  }

  private static func failure(of stack: ClusterStack, _ inputs: ConditionInputs) -> Condition? {
    guard let source = stack.source, let failure = source.failure,
      let follower = StackSources.follower(of: stack, in: inputs.view),
      StackSources.hold(of: stack, in: inputs.view) == nil,
      failure.kind != .outage || hasLasted(since: failure.since, follower, inputs)
    else { return nil }
    let commit = "commit \(failure.commit) (\(failure.subject))"
    let pass = "run on node \(source.node): warren stack follow \(source.checkout.shellWord)"
    let byHand = "to deploy it without a rehearsal, \(pass) --deploy \(stack.name)"
    let retry = "\(pass) --retry \(stack.name)"
    let (kind, summary, nextStep) =
      switch failure.kind {
      case .failed:
        (
          "follow-deploy-failed", "\(commit) has failed in stack \(stack.name)",
          "push a fix, or revert the commit; to try it again, \(retry)"
        )
      case .notRehearsed:
        ("follow-not-rehearsed", "\(commit) cannot be rehearsed, so stack \(stack.name) does not have it", byHand)
      case .outage:
        (
          "follow-deploy-delayed", "\(commit) has not reached stack \(stack.name), and is tried again",
          "to try it now, \(retry)"
        )
      case .waiting:
        (
          "follow-waiting", "\(commit) waits, because it could harm stack \(stack.name)",
          "remove the cause; or to deploy it all the same, \(pass) --deploy \(stack.name)"
        )
      case .sharesFile:
        (
          "follow-waiting",
          "\(commit) waits, because stack \(stack.name) shares a file with a stack that has not passed",
          "correct the other stack; or to change the file for both, \(pass) --deploy \(stack.name)"
        )
      case .filesGone:
        (
          "follow-files-gone", "stack \(stack.name) has other Compose files or none at \(commit); it keeps running",
          "delete it with 'warren stack delete \(stack.name)', or deploy it by hand; to get the commit's files for that, "
            + "\(pass) --deploy \(stack.name)"
        )
      case .writable:
        (
          "follow-refused", "stack \(stack.name) is not followed: others can write its files",
          "correct that, and \(pass)"
        )
      }
    // Each failed commit is an incident, so that a fix that fails too sends another alert.
    var condition = Condition(
      kind, .warning, .stack(stack.name),
      incident: failure.isFinal || failure.isOfReading ? "follow-\(failure.commit)" : kind,
      since: failure.since, summary: summary, nextStep: nextStep)
    condition.stacks = [stack.name]
    condition.detail = failure.reason
    condition.sendsDetail = [.filesGone, .writable, .sharesFile].contains(failure.kind)
    condition.isDetailSecret = !condition.sendsDetail
    return condition
  }

  /// Whether an outage has outlasted several passes. Without a timer, no later pass would end it.
  private static func hasLasted(since: Timestamp, _ follower: Follower, _ inputs: ConditionInputs) -> Bool {
    inputs.now - since >= (follower.interval ?? .zero) * 3
  }
}
