package import ClusterModel
package import ClusterStore
import ManagerCore
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

/// Stores what `stack follow` reports, and answers what it needs to know for a pass.
package enum Followers {
  private static let mostOfNode = 32
  private static let mostWrappers = 64
  private static let mostTextBytes = 1024

  /// Applies all of the request but a report's results.
  package static func apply(
    _ request: Warren_V1_FollowCheckoutRequest, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    guard let change = request.change, request.checkout.hasPrefix("/"), request.checkout.utf8.count <= mostTextBytes
    else {
      throw WarrenError.invalid(
        "the checkout \(request.checkout.quoted) cannot be recorded",
        "it needs a change, and an absolute path of at most \(mostTextBytes) bytes", "correct the request")
    }
    var node = try transaction.view.findNode(request.nodeID)
    let old = node.followers.first { $0.checkout == request.checkout }
    var new: Follower? = old ?? Follower(checkout: request.checkout, lastPassAt: now)
    switch change {
    case .enable(let interval):
      let texts = [request.wrapper] + request.stackWrappers.map { $0.key + $0.value }
      guard texts.count <= mostWrappers, texts.allSatisfy({ $0.utf8.count <= mostTextBytes }) else {
        throw WarrenError.invalid(
          "--wrap is too long", "there may be \(mostWrappers) commands of \(mostTextBytes) bytes",
          "put it into a script")
      }
      new?.stackWrappers = request.stackWrappers
      new?.interval = Duration(wire: interval)
      new?.rehearses = request.rehearse
      new?.wrapper = request.wrapper
      new?.lastPassAt = now
    case .disable: new = nil
    case .report(let report):
      let since = old?.problem.flatMap { $0.isOfFetch == report.fetchFailed ? $0.since : nil } ?? now
      let reason = report.problem.clipped(toBytes: mostTextBytes)
      new?.problem = reason.isEmpty ? nil : Follower.Problem(reason, isOfFetch: report.fetchFailed, since: since)
      if let old, now - old.lastPassAt >= Follower.lag { new?.lastPassAt = now }
    }
    if new == old { return }
    node.followers.removeAll { $0.checkout == request.checkout }
    if let new { node.followers = (node.followers + [new]).sorted(on: \.checkout) }
    guard node.followers.count <= mostOfNode else {
      throw WarrenError(
        .resourceExhausted,
        "node \(node.id) follows \(mostOfNode) checkouts already; end one with 'warren stack follow DIR --disable'")
    }
    try transaction.put(node)
  }

  /// Stores one stack's result, unless a deploy by hand has overtaken the pass.
  package static func record(
    _ result: Warren_V1_FollowReport.Result, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    guard var stack = transaction.view.stack(result.stack), var source = stack.source, source.commit == result.from
    else { return }
    guard (try result.serializedBytes() as [UInt8]).count <= StackSources.mostBytes else {
      throw WarrenError.invalid("the result of stack \(stack.name) is too large", "it cannot be stored", "send less")
    }
    if result.hasBaseline {
      guard source.digests.isEmpty else { return }
      source.takeReadings(from: result.baseline)
    } else if result.hasFailure {
      var failure = FollowFailure(wire: result.failure)
      failure.subject = failure.subject.clipped(toBytes: 200)
      failure.reason = failure.reason.clipped(toBytes: mostTextBytes)
      let isSameIncident = source.failure?.kind == failure.kind && !failure.isFinal
      failure.since = isSameIncident ? source.failure?.since ?? now : now
      failure.triedAt = failure.kind == .outage ? now : nil
      if source.mayRunOtherCommit { failure.isBeforeDeploy = false }
      source.failure = failure
      // After any other failure, the outcome of an earlier deploy is still unknown.
      if failure.isFinal { source.isUnfinished = false }
    } else {
      source.commit = result.commit
      source.contentCommit = ""
      source.failure = nil
      source.isUnfinished = false
    }
    if source == stack.source { return }
    stack.source = source
    try transaction.put(stack)
  }

  /// - Parameter node: the node whose sources and writable paths are wanted, if any.
  package static func list(for node: NodeID?, in view: StoreView) -> Warren_V1_ListStacksResponse {
    .with {
      $0.stacks = view.stacks.sorted(on: \.name).map { stack in
        var summary = summary(of: stack, in: view)
        guard let source = stack.source, source.node == node else { return summary }
        summary.source = source.wire
        summary.updateID = view.unfinishedOperation(.updateStack, of: stack.name)?.id.rawValue ?? ""
        return summary
      }
      if let node { $0.writablePaths = writablePaths(on: node, in: view) }
    }
  }

  /// The followed stacks that a push does not reach, for a reason that is no condition, or not yet one.
  package static func skipped(in view: StoreView) -> [Warren_V1_StackSummary] {
    view.stacks.filter { stack in
      guard let source = stack.source else { return false }
      let isSkipped = source.failure?.kind == .outage || StackSources.hold(of: stack, in: view) != nil
      return StackSources.follower(of: stack, in: view) == nil ? hasLeftFollower(source, in: view) : isSkipped
    }
    .sorted(on: \.name).map { summary(of: $0, in: view) }
  }

  package static func summary(of stack: ClusterStack, in view: StoreView) -> Warren_V1_StackSummary {
    .with {
      $0.name = stack.name
      $0.commit = StackSources.commit(of: stack, in: view)
      guard let source = stack.source else { return }
      $0.hold = StackSources.hold(of: stack, in: view) ?? ""
      if let follower = StackSources.follower(of: stack, in: view) {
        $0.follow = $0.hold.isEmpty ? state(of: source, follower) : "skipped: \($0.hold)"
        if !$0.hold.isEmpty { $0.resume = StackSources.resumption(of: stack, from: source, in: view) }
      } else if hasLeftFollower(source, in: view) {
        $0.follow = "skipped: \(StackSources.otherFilesHold)"
        $0.resume = "deploy it by hand from \(source.formerCheckout)"
      }
    }
  }

  private static func hasLeftFollower(_ source: StackSource, in view: StoreView) -> Bool {
    !source.formerCheckout.isEmpty && view.nodes.flatMap(\.followers).contains { $0.checkout == source.formerCheckout }
  }

  private static func state(of source: StackSource, _ follower: Follower) -> String {
    guard let failure = source.failure else {
      if let problem = follower.problem { return problem.isOfFetch ? "cannot fetch" : "cannot merge" }
      return follower.interval.map { "every \(DurationText.format($0))" } ?? "no timer"
    }
    return switch failure.kind {
    case .failed: "\(failure.commit) failed"
    case .notRehearsed: "\(failure.commit) needs a deploy by hand"
    case .outage: "\(failure.commit) is tried again"
    case .filesGone: "has other files"
    case .writable: "refused: others can write its files"
    case .waiting: "\(failure.commit) waits"
    case .sharesFile: "\(failure.commit) waits for another stack"
    }
  }

  private static func writablePaths(on node: NodeID, in view: StoreView) -> [String: String] {
    var paths: [String: String] = [:]
    for task in view.services.sorted(on: \.spec.name).flatMap(view.wantedTasks) where task.nodeID == node {
      let volumes = task.spec.namedVolumes.filter { !$0.readOnly }.compactMap { view.volume(named: $0.source) }
      for path in task.spec.writableBinds.map(\.source.normalisedPath) + volumes.compactMap(\.hostPath) {
        paths[path] = task.serviceName
      }
    }
    return paths
  }
}
