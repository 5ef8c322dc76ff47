import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration

/// The desired state of one node: a pure projection of the store. It holds only what that node's tasks and standby
/// servers need.
struct NodeState: Equatable {
  /// Sorted by id.
  var tasks: [ClusterTask] = []
  /// The secret values that the node may hold. A value is sent again whenever its `SecretGrant` changes.
  var secrets: [SecretValue.ID: SecretGrant] = [:]

  struct SecretGrant: Equatable {
    var isMemoryOnly: Bool
    /// A volume's encrypted credentials. They are compared to detect a change, since their id stays the same.
    var sealed: [UInt8] = []
  }

  init(of node: NodeID, in view: StoreView) {
    tasks = view.tasks(onNode: node).filter(\.isPlaced).sorted { $0.id < $1.id }
    // A task needs its secrets until it has stopped, not only while it is meant to run.
    let live = tasks.filter { !$0.status.state.isTerminal }
    for binding in live.flatMap(\.sealedVolumes) {
      guard let volume = view.volume(binding.volumeID) else { continue }
      secrets[binding.credentialsID] = SecretGrant(isMemoryOnly: false, sealed: volume.options.sealed)
    }
    if view.secrets.isEmpty { return }
    let servers = view.standbyGroups.filter { $0.standbyNode == node }.compactMap(\.server?.spec)
    let referenced = (live.map(\.spec) + servers).flatMap { $0.container.secretReferences.map(\.reference.valueID) }
    let upcoming = live.compactMap(\.nextImage?.reference)
    let logins = Set(live.map(\.spec.container.image) + upcoming)
      .compactMap { view.registryLogin(for: $0)?.currentValue }
    for id in referenced + logins {
      guard let secret = view.secretValue(id).flatMap({ view.secret($0.secret) }) else { continue }
      secrets[id] = SecretGrant(isMemoryOnly: secret.isMemoryOnly)
    }
  }
}
