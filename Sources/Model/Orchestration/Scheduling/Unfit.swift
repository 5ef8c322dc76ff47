import ClusterModel

/// Why a node cannot take a task.
enum Unfit: Hashable {
  case notWorker
  case down
  case runtime(String)
  case draining
  case awaited
  case constraint(String)
  case badConstraint(String)
  case memory(need: Int64, free: Int64)
  case cpus(need: Int64, free: Int64)
  case port(PublishedPort, holder: String)
  case held(for: String, LossCause)
  case maxPerNode(Int)
  case taskLimit
  case platform(image: String, String)
  case outdated([NodeID])
  case device(String)
  case path(String)
  case outsideNetwork
  case withoutNetworkOwner(String)

  /// The key by which reasons are merged in the message. Nodes that lack the same resource form one group, and the
  /// message shows the largest amount that is free on any of them.
  private enum Group: Hashable {
    case memory, cpus, outdated
    case other(Unfit)
  }

  private var group: Group {
    switch self {
    case .memory: .memory
    case .cpus: .cpus
    case .outdated: .outdated
    default: .other(self)
    }
  }

  var text: String {
    switch self {
    case .notWorker: "not a worker"
    case .down: "down"
    case .runtime(let problem): problem
    case .draining: "draining"
    case .awaited: "has not answered since the restore"
    case .outsideNetwork: "outside the cluster network (see 'warren network peers')"
    case .withoutNetworkOwner(let service): "no task of \(service), whose network it shares"
    case .constraint(let text): "constraint \(text)"
    case .badConstraint(let text): "constraint \(text.quoted) cannot be understood"
    case .memory(let need, let free): "not enough memory (need \(ByteCount.text(need)), \(ByteCount.text(free)) free)"
    case .cpus(let need, let free): "not enough CPU (need \(CPUCount.text(need)), \(CPUCount.text(free)) free)"
    case .port(let port, let holder): "host port \(port.displayText) is taken by \(holder)"
    case .held(let service, let cause): "its \(cause == .port ? "port" : "room") is held for the failover of \(service)"
    case .device(let name) where name.hasPrefix(CDIName.gpuPrefix):
      "no device \(name) (on a node with that GPU, run 'nvidia-ctk cdi generate --output=/etc/cdi/nvidia.yaml')"
    case .device(let name): "no device \(name) (see 'warren node inspect')"
    case .path(let path): "\(path) does not exist there"
    case .maxPerNode(let limit): "already has \(limit) of the service (max per node)"
    case .taskLimit: "already has \(ClusterNode.mostTasks) tasks, the limit of a node"
    case .platform(let image, let platform): "image \(image) is not for \(platform)"
    case .outdated(let nodes): "older than \(FeatureLevel.previousRelease) (upgrade Warren on \(nodes.abridgedList))"
    }
  }

  /// The kind of thing that the node lacks. Nil if it takes no task at all.
  var cause: LossCause? {
    switch self {
    case .notWorker, .down, .runtime, .draining, .awaited: nil
    case .memory, .cpus, .taskLimit: .room
    case .port: .port
    case .held(_, let cause): cause
    case .platform: .image
    case .constraint, .badConstraint, .maxPerNode, .outdated, .device, .path, .outsideNetwork, .withoutNetworkOwner:
      .constraint
    }
  }

  /// What keeps a task off the node that came closest to taking it.
  static func cause(of reasons: [Unfit]) -> LossCause {
    [.port, .room, .image, .constraint].first(where: reasons.compactMap(\.cause).contains) ?? .room
  }

  private var free: Int64 {
    switch self {
    case .memory(_, let free), .cpus(_, let free): free
    default: 0
    }
  }

  /// Merges two reasons from the same group into a single reason for the message.
  private func merged(with other: Unfit) -> Unfit {
    if case (.outdated(let some), .outdated(let others)) = (self, other) { return .outdated(some + others) }
    return other.free > free ? other : self
  }

  /// Summarizes why no node fits, with the most frequent reason first. For example: `2 nodes: not enough memory (need
  /// 512MiB, 300MiB free), 1 node: constraint node.labels.zone==a`.
  static func explain(_ reasons: [Unfit]) -> String {
    if reasons.isEmpty { return "the cluster has no nodes" }
    var order: [Group] = []
    var groups: [Group: (count: Int, best: Unfit)] = [:]
    for reason in reasons {
      if let known = groups[reason.group] {
        groups[reason.group] = (known.count + 1, known.best.merged(with: reason))
      } else {
        order.append(reason.group)
        groups[reason.group] = (1, reason)
      }
    }
    let parts = order.compactMap { groups[$0] }.enumerated().sorted {
      (-$0.element.count, $0.offset) < (-$1.element.count, $1.offset)
    }
    return parts.map { "\(counted($0.element.count, "node")): \($0.element.best.text)" }.joined(separator: ", ")
  }
}
