import ClusterModel
import ClusterStore
import Ingress

/// A change to one of the network records that nodes receive. It is computed once, then filtered for each node.
struct NetworkChange {
  /// The record before and after the store's change.
  private let versions: [NetworkRecord]
  /// The record in the newest view, which may be later than the change.
  private let latest: NetworkRecord?

  /// Returns nil if the change affects no network record, as is the case for most status reports.
  init?(_ change: StoreChange, in view: StoreView) {
    let records: [NetworkRecord?]
    switch change {
    case .cluster(let old, let new): records = [old, new, view.cluster].map { $0?.networkRecord }
    case .node(let old, let new): records = [old, new, new.flatMap { view.node($0.id) }].map { $0?.networkRecord }
    case .service(let old, let new):
      records = [old, new, new.flatMap { view.service($0.id) }].map { $0?.networkRecord }
    case .task(let old, let new): records = [old, new, new.flatMap { view.task($0.id) }].map { $0?.networkRecord }
    case .network(let old, let new):
      records = [old, new, new.flatMap { view.network(named: $0.name) }].map { $0?.networkRecord }
    default: return nil
    }
    if records[0] == records[1] { return nil }
    (versions, latest) = (records.prefix(2).compactMap(\.self), records[2])
  }

  /// Returns the record changes to send to a node that has tasks in `networks`.
  /// - Parameter left: networks that the node has left, but whose records it may still have.
  static func filter(
    _ changes: [NetworkChange], for networks: Set<String>, left: Set<String> = [], reach: IngressReach = .init()
  ) -> Changes<NetworkRecord> {
    let sent = networks.union(left)
    var records: [String: NetworkRecord?] = [:]
    for change in changes {
      guard let known = change.versions.first(where: { reach.extend($0).isVisible(in: sent) }) else { continue }
      records[known.id] = .some(change.latest.map(reach.extend).flatMap { $0.isVisible(in: networks) ? $0 : nil })
    }
    return Changes(updated: records.values.compactMap(\.self), removed: records.filter { $0.value == nil }.map(\.key))
  }
}

/// Projects the store to the network records that nodes are sent.
enum NetworkProjection {
  /// Returns all records of the cluster network, or none while the cluster network is off.
  static func networkRecords(reach: IngressReach, in view: StoreView) -> [NetworkRecord] {
    guard let range = view.cluster?.networkRecord else { return [] }
    let members = view.services.compactMap(\.networkRecord) + view.tasks.compactMap(\.networkRecord)
    return [range] + view.nodes.compactMap(\.networkRecord) + view.networks.compactMap(\.networkRecord) + reach.records
      + members.map(reach.extend)
  }

  /// The networks that the node has tasks in.
  static func networks(of node: NodeID, reach: IngressReach, in view: StoreView) -> Set<String> {
    let live = view.tasks(onNode: node).filter { $0.address != nil && !$0.status.state.isTerminal }
    return Set(live.flatMap { $0.spec.memberships.map(\.name) + reach.networks(of: $0.serviceID) })
  }
}

extension Cluster {
  fileprivate var networkRecord: NetworkRecord? { range.map(NetworkRecord.range) }
}

extension ClusterNode {
  fileprivate var networkRecord: NetworkRecord? { MeshPeer(self).map(NetworkRecord.peer) }
}

extension ClusterNetwork {
  fileprivate var networkRecord: NetworkRecord? { isInternal ? .internalNetwork(name.lowercased()) : nil }
}

extension ClusterService {
  fileprivate var networkRecord: NetworkRecord? { ServiceRecord(self).map(NetworkRecord.service) }
}

extension ClusterTask {
  fileprivate var networkRecord: NetworkRecord? { TaskEndpoint(self).map(NetworkRecord.endpoint) }
}
