package import ClusterModel
import WarrenAPI
package import WarrenProto

/// What the store keeps: one table per kind. The raw values are those of `warren.v1.ObjectKind`.
package enum StoreObjectKind: UInt8, Sendable, Hashable, CaseIterable {
  case cluster = 1, node, service, task, token, secret, volume, request, secretValue
  case network = 12, stack, stackDeploy, operation
  case standbyGroup = 24
  case backupDestination = 21, backupRecord
  case image = 17
  case alert = 18
  case certificate = 25, acmeAccount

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
    case .image: ImageRecord.self
    case .stack: ClusterStack.self
    case .stackDeploy: StackDeploy.self
    case .operation: ClusterOperation.self
    }
  }
}

/// An object that has a table in the store.
package protocol StoreObject: Hashable, Sendable, Identifiable where ID == Identifier<Self> {
  static var objectKind: StoreObjectKind { get }
  static var table: WritableKeyPath<StoreView, StoreTable<Self>> { get }

  static func change(old: Self?, new: Self?) -> StoreChange

  static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change

  var meta: Meta { get set }
  /// No two objects of the kind may have one of these in common. The first is its name, if the kind has names.
  var uniqueKeys: [String] { get }

  /// The level that every manager needs before the object is stored.
  var requiredFeatureLevel: FeatureLevel { get }
  /// Keeps the kind's further indexes true after one object was added (`old` nil), changed or removed (`new` nil).
  static func reindex(_ view: inout StoreView, old: Self?, new: Self?)

  // What the store does with an object whose kind it learns from a command. All kinds share the code, but as requirements it is compiled for each
  // of them: code for any kind would look up at run time how to copy an object.

  /// Zero when there is none.
  static func version(of id: String, in view: StoreView) -> UInt64
  /// Another object that has this one of its unique keys.
  func owner(of key: String, in view: StoreView) -> StoreObjectKey?
  static func drop(_ id: String, from view: inout StoreView) -> StoreChange?
  func store(in view: inout StoreView, at now: Timestamp) -> StoreChange
  /// What a transaction did to it; nil if it is in neither view.
  static func change(of id: String, from base: StoreView, to view: StoreView) -> StoreCommand.Change?
}

extension StoreObject {
  package var uniqueKeys: [String] { [] }
  package var requiredFeatureLevel: FeatureLevel { .base }
  package static func reindex(_ view: inout StoreView, old: Self?, new: Self?) {}
  package var key: StoreObjectKey { StoreObjectKey(kind: Self.objectKind, id: id.rawValue) }
}

/// Names one object of any kind.
package struct StoreObjectKey: Hashable, Sendable, CustomStringConvertible {
  package var kind: StoreObjectKind
  package var id: String

  package init(kind: StoreObjectKind, id: String) {
    self.kind = kind
    self.id = id
  }

  package var description: String { "\(kind) \(id)" }
}

extension Cluster: StoreObject {
  package static let objectKind = StoreObjectKind.cluster
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.clusterTable }
  package static func change(old: Self?, new: Self?) -> StoreChange { .cluster(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .cluster(object.wire) }
  /// A store has one cluster object: all compete for this name.
  package var uniqueKeys: [String] { ["cluster"] }
}

extension ClusterNode: StoreObject {
  package static let objectKind = StoreObjectKind.node
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.nodes }
  package static func change(old: Self?, new: Self?) -> StoreChange { .node(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .node(object.wire) }
}

extension ClusterService: StoreObject {
  package static let objectKind = StoreObjectKind.service
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.services }
  package static func change(old: Self?, new: Self?) -> StoreChange { .service(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .service(object.wire) }
  package var uniqueKeys: [String] {
    [spec.name.lowercased()] + (virtualIP.map { [Self.key(of: $0)] } ?? []) + spec.task.ports.filter(\.isMesh).map(Self.key)
  }
  static func key(of virtualIP: IPv4Address) -> String { "address/\(virtualIP)" }
  static func key(of meshPort: PublishedPort) -> String { "port/\(meshPort.hostPort)/\(meshPort.transport.rawValue)" }
  package var requiredFeatureLevel: FeatureLevel {
    if spec.requiredFeatureLevel > .commands { return spec.requiredFeatureLevel }
    if control != ServiceControl() || !pulledDigest.isEmpty || rollout?.isRebalance == true { return .commands }
    return max(spec.requiredFeatureLevel, awaitedJobs.isEmpty ? .base : .operations)
  }
}

extension ClusterTask: StoreObject {
  package static let objectKind = StoreObjectKind.task
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.tasks }
  package static func change(old: Self?, new: Self?) -> StoreChange { .task(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .task(object.wire) }

  package static func reindex(_ view: inout StoreView, old: Self?, new: Self?) {
    view.tasksByService.move(old?.id, from: old?.serviceID, to: new?.serviceID, as: new?.id)
    view.tasksByNode.move(old?.id, from: old?.nodeID, to: new?.nodeID, as: new?.id)
  }
}

extension JoinToken: StoreObject {
  package static let objectKind = StoreObjectKind.token
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.tokens }
  package static func change(old: Self?, new: Self?) -> StoreChange { .token(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .token(object.wire) }
}

extension ClusterSecret: StoreObject {
  package static let objectKind = StoreObjectKind.secret
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.secrets }
  package static func change(old: Self?, new: Self?) -> StoreChange { .secret(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .secret(object.wire) }
  package var uniqueKeys: [String] { ["\(kind)/\(name.lowercased())"] }
  package var requiredFeatureLevel: FeatureLevel { .secrets }
}

extension SecretValue: StoreObject {
  package static let objectKind = StoreObjectKind.secretValue
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.secretValues }
  package static func change(old: Self?, new: Self?) -> StoreChange { .secretValue(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .secretValue(object.wire) }
  package var requiredFeatureLevel: FeatureLevel { .secrets }
}

extension StandbyGroup: StoreObject {
  package static let objectKind = StoreObjectKind.standbyGroup
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.standbyGroups }
  package static func change(old: Self?, new: Self?) -> StoreChange { .standbyGroup(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .standbyGroup(object.wire) }
  package var requiredFeatureLevel: FeatureLevel { .availability }
}

extension ClusterVolume: StoreObject {
  package static let objectKind = StoreObjectKind.volume
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.volumes }
  package static func change(old: Self?, new: Self?) -> StoreChange { .volume(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .volume(object.wire) }
  package var requiredFeatureLevel: FeatureLevel {
    if standby != nil || declaredStandby != nil || superseded != nil { return .availability }
    if backup != nil || inheritedBackup != nil { return .safeguards }
    return isPath || origin != nil || disposal != nil || !options.sealed.isEmpty ? .dataRecords : .volumes
  }
  package var uniqueKeys: [String] { name == path ? ["\(nodeID?.rawValue ?? ""):\(path)"] : [name.lowercased()] }
}

extension BackupRecord: StoreObject {
  package static let objectKind = StoreObjectKind.backupRecord
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.backupRecords }
  package static func change(old: Self?, new: Self?) -> StoreChange { .backupRecord(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change {
    .backupRecord(object.wire)
  }
  package var requiredFeatureLevel: FeatureLevel { .safeguards }
}

extension BackupDestination: StoreObject {
  package static let objectKind = StoreObjectKind.backupDestination
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.backupDestinations }
  package static func change(old: Self?, new: Self?) -> StoreChange { .backupDestination(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change {
    .backupDestination(object.wire)
  }
  package var uniqueKeys: [String] { [name.lowercased(), "repository/\(repository)"] }
  package var requiredFeatureLevel: FeatureLevel { .safeguards }
}

extension ClusterNetwork: StoreObject {
  package static let objectKind = StoreObjectKind.network
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.networks }
  package static func change(old: Self?, new: Self?) -> StoreChange { .network(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .network(object.wire) }
  package var uniqueKeys: [String] { [name.lowercased()] }
  package var requiredFeatureLevel: FeatureLevel { .networks }
}

extension ImageRecord: StoreObject {
  package static let objectKind = StoreObjectKind.image
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.images }
  package static func change(old: Self?, new: Self?) -> StoreChange { .image(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .image(object.wire) }
  package var requiredFeatureLevel: FeatureLevel { .safeguards }
}

extension AlertReceiver: StoreObject {
  package static let objectKind = StoreObjectKind.alert
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.alertReceivers }
  package static func change(old: Self?, new: Self?) -> StoreChange { .alert(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .alertReceiver(object.wire) }
  package var uniqueKeys: [String] { [name.lowercased()] }
  package var requiredFeatureLevel: FeatureLevel { .safeguards }
}

extension ACMEAccount: StoreObject {
  package static let objectKind = StoreObjectKind.acmeAccount
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.acmeAccounts }
  package static func change(old: Self?, new: Self?) -> StoreChange { .acmeAccount(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .acmeAccount(object.wire) }
  package var requiredFeatureLevel: FeatureLevel { .availability }
}

extension IngressCertificate: StoreObject {
  package static let objectKind = StoreObjectKind.certificate
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.certificates }
  package static func change(old: Self?, new: Self?) -> StoreChange { .certificate(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .certificate(object.wire) }
  package var uniqueKeys: [String] { [name] }
  package var requiredFeatureLevel: FeatureLevel { .availability }
}

extension ClusterStack: StoreObject {
  package static let objectKind = StoreObjectKind.stack
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.stacks }
  package static func change(old: Self?, new: Self?) -> StoreChange { .stack(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .stack(object.wire) }
  package var requiredFeatureLevel: FeatureLevel { .operations }
}

extension StackDeploy: StoreObject {
  package static let objectKind = StoreObjectKind.stackDeploy
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.stackDeploys }
  package static func change(old: Self?, new: Self?) -> StoreChange { .stackDeploy(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .stackDeploy(object.wire) }
  package var requiredFeatureLevel: FeatureLevel { .operations }
}

extension ClusterOperation: StoreObject {
  package static let objectKind = StoreObjectKind.operation
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.operations }
  package static func change(old: Self?, new: Self?) -> StoreChange { .operation(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .operation(object.wire) }
  package var requiredFeatureLevel: FeatureLevel {
    switch kind {
    case .importVolume, .deleteVolume, .undeleteVolume: .verification
    case .failOver: .availability
    case .restoreBackup: .safeguards
    default: .operations
    }
  }
  /// Of two calls that start the same operation at once, one starts over and finds the other's.
  package var uniqueKeys: [String] {
    switch work {
    case _ where isFinished: []
    case .pruneStack, .importVolume, .deleteVolume: []
    case .undeleteVolume(let request, _): ["\(kind.rawValue)/\(request.copy.dataID)"]
    default: ["\(kind.rawValue)/\(subject)"]
    }
  }
}

extension RequestRecord: StoreObject {
  package static let objectKind = StoreObjectKind.request
  package static var table: WritableKeyPath<StoreView, StoreTable<Self>> { \.requestTable }
  package static func change(old: Self?, new: Self?) -> StoreChange { .request(old: old, new: new) }
  package static func wireChange(_ object: Self) -> Warren_V1_StoreChange.OneOf_Change { .request(object.wire) }

  package static func reindex(_ view: inout StoreView, old: Self?, new: Self?) {
    view.requestAges.move(old?.id, to: new?.id)
  }
}
