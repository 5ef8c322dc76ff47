package import ClusterModel
import WarrenAPI
import WarrenProto

/// The kinds of stored objects, each with its own table. The raw values are those of `warren.v1.ObjectKind`.
package enum StoreObjectKind: UInt8, Sendable, Hashable, CaseIterable {
  case cluster = 1, node, service, task, token, secret, volume, request, secretValue
  case network = 12, stack, stackDeploy, operation
  case standbyGroup = 24
  case backupDestination = 21, backupRecord
  case image = 17
  case alert = 18
  case certificate = 25, acmeAccount
  case context = 27, auditRecord

  package var objectType: any StoreObject.Type {
    switch self {
    case .cluster: Cluster.self
    case .node: ClusterNode.self
    case .service: ClusterService.self
    case .task: ClusterTask.self
    case .token: JoinToken.self
    case .secret: ClusterSecret.self
    case .volume: ClusterVolume.self
    case .standbyGroup: StandbyGroup.self
    case .backupDestination: BackupDestination.self
    case .backupRecord: BackupRecord.self
    case .request: RequestRecord.self
    case .secretValue: SecretValue.self
    case .network: ClusterNetwork.self
    case .alert: AlertReceiver.self
    case .certificate: IngressCertificate.self
    case .acmeAccount: ACMEAccount.self
    case .context: IssuedContext.self
    case .auditRecord: AuditRecord.self
    case .image: ImageRecord.self
    case .stack: ClusterStack.self
    case .stackDeploy: StackDeploy.self
    case .operation: ClusterOperation.self
    }
  }
}

/// Maps one object type to its cases in three enums: `StoreObjectKind`, `StoreChange`, and the log's wire format.
package struct StoreCases<Object>: Sendable {
  let kind: StoreObjectKind
  let change: @Sendable (_ old: Object?, _ new: Object?) -> StoreChange
  let wire: @Sendable (Object) -> Warren_V1_StoreChange.OneOf_Change
}

/// An object that has a table in the store.
package protocol StoreObject: Hashable, Sendable, Identifiable where ID == Identifier<Self> {
  static var storeCases: StoreCases<Self> { get }
  static var table: WritableKeyPath<StoreView, StoreTable<Self>> { get }

  var meta: Meta { get set }
  /// The keys that must be unique among the objects of this kind. The first is the name, if the kind has names.
  var uniqueKeys: [String] { get }

  /// Updates the kind's secondary indexes after an object was added (`old` nil), changed or removed (`new` nil).
  static func reindex(_ view: inout StoreView, old: Self?, new: Self?)

  // The following requirements serve code that knows an object's type only at run time. All kinds share one
  // implementation, but making them protocol requirements lets the compiler specialize it for each kind. Unspecialized
  // code would have to look up how to copy an object at run time.

  /// Returns the stored object's version; 0 if it does not exist.
  static func version(of id: String, in view: StoreView) -> UInt64
  /// Returns the other object that holds the unique key `key`, if there is one.
  func owner(of key: String, in view: StoreView) -> StoreObjectKey?
  static func drop(_ id: String, from view: inout StoreView) -> StoreChange?
  func store(in view: inout StoreView, at now: Timestamp) -> StoreChange
  /// Returns the difference in one object from `base` to `view`, or nil if neither view has the object.
  static func change(of id: String, from base: StoreView, to view: StoreView) -> StoreCommand.Change?
}

extension StoreObject {
  package static var objectKind: StoreObjectKind { storeCases.kind }
  package var uniqueKeys: [String] { [] }
  package static func reindex(_ view: inout StoreView, old: Self?, new: Self?) {}
  package var key: StoreObjectKey { StoreObjectKey(kind: Self.objectKind, id: id.rawValue) }
}

/// The kind and ID that identify a stored object.
package struct StoreObjectKey: Hashable, Sendable, CustomStringConvertible {
  package var kind: StoreObjectKind
  package var id: String

  package var description: String { "\(kind) \(id)" }
}

extension Cluster: StoreObject {
  package static let storeCases = StoreCases(kind: .cluster, change: StoreChange.cluster) { .cluster($0.wire) }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.clusterTable }
  /// A constant key, which ensures that the store holds at most one cluster object.
  package var uniqueKeys: [String] { ["cluster"] }
}

extension ClusterNode: StoreObject {
  package static let storeCases = StoreCases(kind: .node, change: StoreChange.node) { .node($0.wire) }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.nodes }
}

extension ClusterService: StoreObject {
  package static let storeCases = StoreCases(kind: .service, change: StoreChange.service) { .service($0.wire) }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.services }
  package var uniqueKeys: [String] {
    [spec.name.lowercased()] + (virtualIP.map { [Self.key(of: $0)] } ?? [])
      + spec.task.ports.filter(\.isMesh).map(Self.key)
  }
  static func key(of virtualIP: IPv4Address) -> String { "address/\(virtualIP)" }
  static func key(of meshPort: PublishedPort) -> String { "port/\(meshPort.hostPort)/\(meshPort.transport.rawValue)" }
}

extension ClusterTask: StoreObject {
  package static let storeCases = StoreCases(kind: .task, change: StoreChange.task) { .task($0.wire) }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.tasks }
}

extension JoinToken: StoreObject {
  package static let storeCases = StoreCases(kind: .token, change: StoreChange.token) { .token($0.wire) }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.tokens }
}

extension ClusterSecret: StoreObject {
  package static let storeCases = StoreCases(kind: .secret, change: StoreChange.secret) { .secret($0.wire) }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.secrets }
  package var uniqueKeys: [String] { ["\(kind)/\(name.lowercased())"] }
}

extension SecretValue: StoreObject {
  package static let storeCases = StoreCases(kind: .secretValue, change: StoreChange.secretValue) {
    .secretValue($0.wire)
  }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.secretValues }
}

extension StandbyGroup: StoreObject {
  package static let storeCases = StoreCases(kind: .standbyGroup, change: StoreChange.standbyGroup) {
    .standbyGroup($0.wire)
  }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.standbyGroups }
}

extension ClusterVolume: StoreObject {
  package static let storeCases = StoreCases(kind: .volume, change: StoreChange.volume) { .volume($0.wire) }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.volumes }
  package var uniqueKeys: [String] { name == path ? ["\(nodeID?.rawValue ?? ""):\(path)"] : [name.lowercased()] }
}

extension BackupRecord: StoreObject {
  package static let storeCases = StoreCases(kind: .backupRecord, change: StoreChange.backupRecord) {
    .backupRecord($0.wire)
  }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.backupRecords }
}

extension BackupDestination: StoreObject {
  package static let storeCases = StoreCases(kind: .backupDestination, change: StoreChange.backupDestination) {
    .backupDestination($0.wire)
  }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.backupDestinations }
  package var uniqueKeys: [String] { [name.lowercased(), "repository/\(repository)"] }
}

extension ClusterNetwork: StoreObject {
  package static let storeCases = StoreCases(kind: .network, change: StoreChange.network) { .network($0.wire) }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.networks }
  package var uniqueKeys: [String] { [name.lowercased()] }
}

extension ImageRecord: StoreObject {
  package static let storeCases = StoreCases(kind: .image, change: StoreChange.image) { .image($0.wire) }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.images }
}

extension AlertReceiver: StoreObject {
  package static let storeCases = StoreCases(kind: .alert, change: StoreChange.alert) { .alertReceiver($0.wire) }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.alertReceivers }
  package var uniqueKeys: [String] { [name.lowercased()] }
}

extension ACMEAccount: StoreObject {
  package static let storeCases = StoreCases(kind: .acmeAccount, change: StoreChange.acmeAccount) {
    .acmeAccount($0.wire)
  }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.acmeAccounts }
}

extension IngressCertificate: StoreObject {
  package static let storeCases = StoreCases(kind: .certificate, change: StoreChange.certificate) {
    .certificate($0.wire)
  }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.certificates }
  package var uniqueKeys: [String] { [name] }
}

extension ClusterStack: StoreObject {
  package static let storeCases = StoreCases(kind: .stack, change: StoreChange.stack) { .stack($0.wire) }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.stacks }
}

extension StackDeploy: StoreObject {
  package static let storeCases = StoreCases(kind: .stackDeploy, change: StoreChange.stackDeploy) {
    .stackDeploy($0.wire)
  }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.stackDeploys }
}

extension ClusterOperation: StoreObject {
  package static let storeCases = StoreCases(kind: .operation, change: StoreChange.operation) { .operation($0.wire) }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.operations }
  /// Keys that make two concurrent starts of the same operation conflict. The call that loses retries, and then finds
  /// the operation that the other call started.
  package var uniqueKeys: [String] {
    switch work {
    case _ where isFinished: []
    case .pruneStack, .importVolume, .deleteVolume: []
    case .undeleteVolume(let request, _): ["\(kind.rawValue)/\(request.copy.dataID)"]
    default: ["\(kind.rawValue)/\(subject)"]
    }
  }
}

extension IssuedContext: StoreObject {
  package static let storeCases = StoreCases(kind: .context, change: StoreChange.context) { .context($0.wire) }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.contexts }
}

extension AuditRecord: StoreObject {
  package static let storeCases = StoreCases(kind: .auditRecord, change: StoreChange.auditRecord) {
    .auditRecord($0.wire)
  }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.auditRecords }

  /// Records of denied calls are kept in a separate age list. An update never changes whether a call was denied, so a
  /// record never moves between the lists.
  package static func reindex(_ view: inout StoreView, old: Self?, new: Self?) {
    if (old ?? new)?.result == .denied {
      view.refusalAges.move(old?.id, to: new?.id)
    } else {
      view.auditAges.move(old?.id, to: new?.id)
    }
  }
}

extension RequestRecord: StoreObject {
  package static let storeCases = StoreCases(kind: .request, change: StoreChange.request) { .request($0.wire) }
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.requestTable }

  package static func reindex(_ view: inout StoreView, old: Self?, new: Self?) {
    view.requestAges.move(old?.id, to: new?.id)
  }
}
