import ClusterModel
package import Raft
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// The encoding of snapshots: `warren.v1.StoreSnapshot`. Equal views encode to equal bytes.
extension StoreView {
  /// The snapshot format number rises with the cluster's feature level, so that an older release rejects a newer
  /// snapshot or backup instead of ignoring its unknown fields. Each format is a superset of the previous format.
  private static func format(at level: FeatureLevel) -> UInt32 { 1 + level.rawValue }

  package func encodeSnapshot() throws -> [UInt8] {
    func sorted<Object: StoreObject>(_ table: StoreTable<Object>) -> [Object] { table.sorted { $0.id < $1.id } }
    var message = Warren_V1_StoreSnapshot()
    try message.merge(serializedBytes: unknown.bytes)
    message.format = Self.format(at: cluster?.featureLevel ?? .previous)
    message.index = index
    if let cluster { message.cluster = cluster.wire }
    message.nodes = sorted(nodes).map(\.wire)
    message.services = sorted(services).map(\.wire)
    message.tasks = sorted(tasks).map(\.wire)
    message.tokens = sorted(tokens).map(\.wire)
    message.secrets = sorted(secrets).map(\.wire)
    message.secretValues = sorted(secretValues).map(\.wire)
    message.volumes = sorted(volumes).map(\.wire)
    message.standbyGroups = sorted(standbyGroups).map(\.wire)
    message.backupDestinations = sorted(backupDestinations).map(\.wire)
    message.backupRecords = sorted(backupRecords).map(\.wire)
    message.networks = sorted(networks).map(\.wire)
    message.alertReceivers = sorted(alertReceivers).map(\.wire)
    message.certificates = sorted(certificates).map(\.wire)
    message.acmeAccounts = sorted(acmeAccounts).map(\.wire)
    message.contexts = sorted(contexts).map(\.wire)
    message.auditRecords = (Array(auditAges.ordered) + refusalAges.ordered).compactMap { auditRecords[$0]?.wire }
    message.images = sorted(images).map(\.wire)
    message.stacks = sorted(stacks).map(\.wire)
    message.stackDeploys = sorted(stackDeploys).map(\.wire)
    message.operations = sorted(operations).map(\.wire)
    message.requests = requestAges.ordered.compactMap { requestTable[$0]?.wire }
    var options = BinaryEncodingOptions()
    options.useDeterministicOrdering = true
    return try message.serializedBytes(options: options)
  }

  /// - Throws: `.dataLoss` if the snapshot cannot be decoded.
  package init(snapshot bytes: [UInt8], index: LogIndex) throws {
    self.init()
    let message: Warren_V1_StoreSnapshot
    do { message = try Warren_V1_StoreSnapshot(serializedBytes: bytes) } catch {
      throw WarrenError(
        .dataLoss, "The snapshot at entry \(index) is not a snapshot. Restore a copy of the log, or report this.",
        cause: error)
    }
    guard (1...Self.format(at: .current)).contains(message.format) else {
      throw Self.tooNew(index, "has format \(message.format)")
    }
    // The view's index may be lower than the snapshot index, since no-ops and membership changes never reach the store.
    guard message.index <= index else {
      throw WarrenError(
        .dataLoss,
        "The snapshot at entry \(index) is of entry \(message.index). Restore a copy of the log, or report this.")
    }
    do {
      if message.hasCluster { set(try Cluster(wire: message.cluster)) }
      for wire in message.nodes { set(try ClusterNode(wire: wire)) }
      for wire in message.services { set(try ClusterService(wire: wire)) }
      for wire in message.tasks { set(try ClusterTask(wire: wire)) }
      for wire in message.tokens { set(try JoinToken(wire: wire)) }
      for wire in message.secrets { set(try ClusterSecret(wire: wire)) }
      for wire in message.secretValues { set(SecretValue(wire: wire)) }
      for wire in message.volumes { set(try ClusterVolume(wire: wire)) }
      for wire in message.standbyGroups { set(try StandbyGroup(wire: wire)) }
      for wire in message.backupDestinations { set(BackupDestination(wire: wire)) }
      for wire in message.backupRecords { set(BackupRecord(wire: wire)) }
      for wire in message.networks { set(ClusterNetwork(wire: wire)) }
      for wire in message.alertReceivers { set(try AlertReceiver(wire: wire)) }
      for wire in message.certificates { set(try IngressCertificate(wire: wire)) }
      for wire in message.acmeAccounts { set(ACMEAccount(wire: wire)) }
      for wire in message.contexts { set(try IssuedContext(wire: wire)) }
      for wire in message.auditRecords { set(try AuditRecord(wire: wire)) }
      for wire in message.images { set(ImageRecord(wire: wire)) }
      for wire in message.stacks { set(try ClusterStack(wire: wire)) }
      for wire in message.stackDeploys { set(try StackDeploy(wire: wire)) }
      for wire in message.operations { set(try ClusterOperation(wire: wire)) }
      for wire in message.requests { set(try RequestRecord(wire: wire)) }
    } catch { throw Self.tooNew(index, "holds a value unknown here (\(error))") }
    unknown = UnknownFields(Array(message.unknownFields.data))
    self.index = index
    tasks.lastRemoval = index
  }

  private static func tooNew(_ index: LogIndex, _ what: String) -> WarrenError {
    .writtenByNewerVersion("The snapshot at entry \(index) \(what)")
  }
}
