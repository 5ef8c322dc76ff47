package import ClusterModel
package import Raft

/// All of the cluster's state as it was after one log entry: a value that is cheap to copy and never changes under its reader.
package struct StoreView: Sendable, Equatable {
  /// The last log entry that is in here.
  package var index: LogIndex = 0

  package internal(set) var clusterTable = StoreTable<Cluster>()
  package internal(set) var nodeTable = StoreTable<ClusterNode>()
  package internal(set) var serviceTable = StoreTable<ClusterService>()
  package internal(set) var taskTable = StoreTable<ClusterTask>()
  package internal(set) var tokenTable = StoreTable<JoinToken>()
  package internal(set) var secretTable = StoreTable<ClusterSecret>()
  package internal(set) var secretValueTable = StoreTable<SecretValue>()
  package internal(set) var volumeTable = StoreTable<ClusterVolume>()
  package internal(set) var standbyGroups = StoreTable<StandbyGroup>()
  package internal(set) var backupDestinations = StoreTable<BackupDestination>()
  package internal(set) var backupRecords = StoreTable<BackupRecord>()
  package internal(set) var networkTable = StoreTable<ClusterNetwork>()
  package internal(set) var alertTable = StoreTable<AlertReceiver>()
  package internal(set) var certificates = StoreTable<IngressCertificate>()
  package internal(set) var acmeAccounts = StoreTable<ACMEAccount>()
  package internal(set) var imageTable = StoreTable<ImageRecord>()
  package internal(set) var stackTable = StoreTable<ClusterStack>()
  package internal(set) var stackDeployTable = StoreTable<StackDeploy>()
  package internal(set) var operationTable = StoreTable<ClusterOperation>()
  package internal(set) var requestTable = StoreTable<RequestRecord>()

  var tasksByService = StoreIndex<ServiceID, TaskID>()
  var tasksByNode = StoreIndex<NodeID, TaskID>()
  var requestAges = StoreAges<Identifier<RequestRecord>>()
  /// Fields of the snapshot that a newer version wrote and this one does not know; they go into the next snapshot.
  var unknown = UnknownFields()

  package init() {}
}

/// Reading. Collections of objects are in no particular order.
extension StoreView {
  /// Nil before `warren cluster init` has stored it.
  package var cluster: Cluster? { clusterTable.first }

  package func node(_ id: NodeID) -> ClusterNode? { nodeTable[id] }
  package var nodes: StoreTable<ClusterNode> { nodeTable }

  package var images: StoreTable<ImageRecord> { imageTable }

  package func service(_ id: ServiceID) -> ClusterService? { serviceTable[id] }
  /// Without regard to case.
  package func service(named name: String) -> ClusterService? { serviceTable.named(name) }
  package func service(withVirtualIP address: IPv4Address) -> ClusterService? { serviceTable.named(ClusterService.key(of: address)) }
  package func service(withMeshPort port: PublishedPort) -> ClusterService? { serviceTable.named(ClusterService.key(of: port)) }
  package var services: StoreTable<ClusterService> { serviceTable }

  package func task(_ id: TaskID) -> ClusterTask? { taskTable[id] }
  package var tasks: StoreTable<ClusterTask> { taskTable }
  package func tasksAndRuns(ofService id: ServiceID) -> [ClusterTask] {
    tasksByService[id].compactMap { taskTable[$0] }
  }
  /// Those of its slots.
  package func tasks(ofService id: ServiceID) -> [ClusterTask] { tasksAndRuns(ofService: id).filter { $0.run == nil } }
  package func runs(ofService id: ServiceID) -> [ClusterTask] { tasksAndRuns(ofService: id).filter { $0.run != nil } }
  /// Every task placed on the node, whatever its state.
  package func tasks(onNode id: NodeID) -> [ClusterTask] { tasksByNode[id].compactMap { taskTable[$0] } }

  package func token(_ id: Identifier<JoinToken>) -> JoinToken? { tokenTable[id] }
  package var tokens: StoreTable<JoinToken> { tokenTable }

  package func secret(_ id: Identifier<ClusterSecret>) -> ClusterSecret? { secretTable[id] }
  package func secret(_ kind: ClusterSecret.Kind, named name: String) -> ClusterSecret? { secretTable.named("\(kind)/\(name)") }
  package var secrets: StoreTable<ClusterSecret> { secretTable }
  package func secretValue(_ id: SecretValue.ID) -> SecretValue? { secretValueTable[id] }
  package var secretValues: StoreTable<SecretValue> { secretValueTable }

  package func volume(_ id: Identifier<ClusterVolume>) -> ClusterVolume? { volumeTable[id] }
  package func volume(named name: String) -> ClusterVolume? { volumeTable.named(name) }
  package var volumes: StoreTable<ClusterVolume> { volumeTable }

  /// Without regard to case.
  package func network(named name: String) -> ClusterNetwork? { networkTable.named(name) }
  /// Without `default`.
  package var networks: StoreTable<ClusterNetwork> { networkTable }

  package func alertReceiver(_ id: AlertReceiver.ID) -> AlertReceiver? { alertTable[id] }
  package func alertReceiver(named name: String) -> AlertReceiver? { alertTable.named(name) }
  package var alertReceivers: StoreTable<AlertReceiver> { alertTable }

  package func stack(_ name: String) -> ClusterStack? { stackTable[Identifier(name)] }
  package var stacks: StoreTable<ClusterStack> { stackTable }
  package var stackDeploys: StoreTable<StackDeploy> { stackDeployTable }

  package func operation(_ id: OperationID) -> ClusterOperation? { operationTable[id] }
  package var operations: StoreTable<ClusterOperation> { operationTable }

  /// The outcome of an earlier request with this id, if it is young or among the newest: see `requestLimit`.
  package func request(_ id: Identifier<RequestRecord>) -> RequestRecord? { requestTable[id] }
}

extension StoreView {
  package mutating func set<Object: StoreObject>(_ object: Object) {
    let old = self[keyPath: Object.table][object.id]
    self[keyPath: Object.table].set(object)
    Object.reindex(&self, old: old, new: object)
  }

  package mutating func remove<Object: StoreObject>(_ object: Object) {
    self[keyPath: Object.table].remove(object.id)
    Object.reindex(&self, old: object, new: nil)
  }
}
