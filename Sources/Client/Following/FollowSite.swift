import ClientKit
import ClusterModel
import WarrenAPI
import WarrenProto

/// What the managers know of one checkout on this machine, and what they are told of it.
struct FollowSite {
  struct Stack {
    let name: String
    let source: StackSource
    let hold: String
    /// An unfinished operation that rehearses or watches a deploy; empty if there is none.
    let updateID: String
  }

  let client: WarrenClient
  let settings: ClientSettings
  let checkout: String
  let nodes: [ClusterNode]
  let node: NodeID

  init(_ checkout: String, _ client: WarrenClient, _ settings: ClientSettings) async throws {
    self.client = client
    self.settings = settings
    self.checkout = checkout
    nodes = try await client.clusterNodes(settings.callOptions)
    try FeatureLevel.independence.require(ofManagersAmong: nodes)
    guard let node = nodes.localNode else {
      throw WarrenError(
        .failedPrecondition, "\(checkout) cannot be followed on this machine; use a manager that also runs tasks")
    }
    self.node = node
  }

  var follower: Follower? { nodes.first { $0.id == node }?.followers.first { $0.checkout == checkout } }

  /// The stacks that an administrator has deployed from the checkout, and the paths that containers can write.
  func read() async throws -> (stacks: [Stack], writablePaths: [String: String]) {
    let request = Warren_V1_ListStacksRequest.with { $0.nodeID = node.rawValue }
    let answer = try await client.call { try await $0.listStacks(request, options: settings.callOptions) }
    let stacks = answer.stacks.filter { $0.source.checkout == checkout }.map {
      Stack(name: $0.name, source: StackSource(wire: $0.source), hold: $0.hold, updateID: $0.updateID)
    }
    return (stacks, answer.writablePaths)
  }

  func record(_ change: Warren_V1_FollowCheckoutRequest.OneOf_Change, with options: FollowOptions? = nil) async throws {
    let request = Warren_V1_FollowCheckoutRequest.with {
      $0.nodeID = node.rawValue
      $0.checkout = checkout
      $0.change = change
      $0.rehearse = options?.rehearses ?? false
      $0.wrapper = options?.wrapper ?? ""
    }
    _ = try await client.call { try await $0.followCheckout(request, options: settings.callOptions) }
  }

  func record(_ results: [Warren_V1_FollowReport.Result]) async throws {
    try await record(.report(.with { $0.results = results }))
  }
}

extension FollowSite.Stack {
  /// - Parameter failure: nil if the stack runs the files of the commit.
  func result(
    at commit: Git.Commit, failure: (kind: FollowFailure.Kind, reason: String)? = nil, inputs: [String] = []
  ) -> Warren_V1_FollowReport.Result {
    .with {
      $0.stack = name
      $0.from = source.commit
      $0.commit = commit.id
      guard let failure else { return }
      var stored = FollowFailure(failure.kind, commit: commit.id, reason: failure.reason.clipped(toBytes: 1024))
      stored.subject = commit.subject.clipped(toBytes: 200)
      stored.inputs = inputs
      $0.failure = stored.wire
    }
  }
}
