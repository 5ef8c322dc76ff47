import ClientKit
import ClusterModel
import Manifests
import ProgramSupport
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
    /// The commit of its current deploy. After a rollback, it is an earlier one than the source's.
    var deployedCommit = ""
    /// The paths that the words of its wrapper could name.
    var wrapperFiles: [String] = []
  }

  let client: WarrenClient
  let settings: ClientSettings
  let checkout: String
  let nodes: [ClusterNode]
  let node: NodeID
  /// The options of the pass, if there is one.
  var options: FollowOptions?

  init(_ checkout: String, _ client: WarrenClient, _ settings: ClientSettings) async throws {
    self.client = client
    self.settings = settings
    self.checkout = checkout
    nodes = try await client.clusterNodes(settings.callOptions)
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
      Stack(
        name: $0.name, source: StackSource(wire: $0.source), hold: $0.hold, updateID: $0.updateID,
        deployedCommit: String($0.commit.prefix(StackSource.commitLength)),
        wrapperFiles: options?.wrapperFiles(of: $0.name, in: $0.source.directory) ?? [])
    }
    return (stacks, answer.writablePaths)
  }

  /// The paths of this node that a container can write, or could at some time. A record outlives its mount, so a
  /// deployer cannot edit a file and then hide that it could.
  func exposedPaths(_ access: WriteAccess) async throws -> [String] {
    let records = try await client.allVolumes(paths: true, settings.callOptions).volumes.map(ClusterVolume.init(wire:))
    return records.filter { $0.nodeID == node }.compactMap(\.hostPath).map(\.realPath) + access.writablePaths
  }

  func record(_ change: Warren_V1_FollowCheckoutRequest.OneOf_Change, with options: FollowOptions? = nil) async throws {
    let request = Warren_V1_FollowCheckoutRequest.with {
      $0.nodeID = node.rawValue
      $0.checkout = checkout
      $0.change = change
      $0.rehearse = options?.rehearses ?? false
      $0.wrapper = options?.wrapper ?? ""
      $0.stackWrappers = options?.stackWrappers ?? [:]
    }
    _ = try await client.call { try await $0.followCheckout(request, options: settings.callOptions) }
  }

  func record(_ results: [Warren_V1_FollowReport.Result]) async throws {
    try await record(.report(.with { $0.results = results }))
  }
}

extension FollowSite.Stack {
  /// Whether its containers, or a deploy by hand without a build, would see a change of this path.
  func uses(_ path: String) -> Bool {
    let shared = source.failure?.kind == .sharesFile ? source.failure?.inputs ?? [] : []
    return wrapperFiles.contains(path)
      || (source.inputs + shared).contains { path.overlaps(path: $0) && !source.buildInputs.contains($0) }
  }

  /// Whether the path has to stay as it is until the stack has passed a commit. A new file beside the Compose file
  /// counts, because Compose may read it unasked.
  func claims(_ path: String) -> Bool {
    let isBeside = ApplyFiles.directory(of: path) == source.directory.realPath && !path.hasSuffix("/.gitmodules")
    return isBeside || wrapperFiles.contains(where: path.isWithin) || source.inputs.contains(where: path.overlaps)
  }

  /// - Parameter failure: nil if the stack runs the files of the commit.
  func result(at commit: Git.Commit, failure: FollowFailure? = nil) -> Warren_V1_FollowReport.Result {
    .with {
      $0.stack = name
      $0.from = source.commit
      $0.commit = commit.id
      if let failure { $0.failure = failure.wire }
    }
  }
}

extension FollowFailure {
  /// A failure that has left the stack's deploy as it was.
  init(_ kind: Kind, at commit: Git.Commit, _ reason: String, inputs: [String] = []) {
    self.init(kind, commit: commit.id, reason: reason.clipped(toBytes: 1024))
    subject = commit.subject.clipped(toBytes: 200)
    self.inputs = Array(inputs.prefix(256))
    isBeforeDeploy = true
  }
}
