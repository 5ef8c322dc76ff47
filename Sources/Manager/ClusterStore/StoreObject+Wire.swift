import ClusterModel
import Raft
import WarrenAPI
import WarrenProto

extension StoreObject {
  /// The object's wire form in a command. It omits `meta`, which the store sets when the command is applied.
  var wireChange: Warren_V1_StoreChange.OneOf_Change {
    var bare = self
    bare.meta = Meta()
    return Self.storeCases.wire(bare)
  }
}

extension Warren_V1_StoreChange.OneOf_Change {
  /// Decodes the object that the change puts.
  /// - Throws: `.dataLoss` if it has values that only a newer version knows.
  func object(_ index: LogIndex) throws -> any StoreObject {
    do {
      return switch self {
      case .cluster(let wire): try Cluster(wire: wire)
      case .node(let wire): try ClusterNode(wire: wire)
      case .service(let wire): try ClusterService(wire: wire)
      case .task(let wire): try ClusterTask(wire: wire)
      case .token(let wire): try JoinToken(wire: wire)
      case .secret(let wire): try ClusterSecret(wire: wire)
      case .secretValue(let wire): SecretValue(wire: wire)
      case .volume(let wire): try ClusterVolume(wire: wire)
      case .standbyGroup(let wire): try StandbyGroup(wire: wire)
      case .backupDestination(let wire): BackupDestination(wire: wire)
      case .backupRecord(let wire): BackupRecord(wire: wire)
      case .network(let wire): ClusterNetwork(wire: wire)
      case .alertReceiver(let wire): try AlertReceiver(wire: wire)
      case .certificate(let wire): try IngressCertificate(wire: wire)
      case .acmeAccount(let wire): ACMEAccount(wire: wire)
      case .context(let wire): try IssuedContext(wire: wire)
      case .auditRecord(let wire): try AuditRecord(wire: wire)
      case .image(let wire): ImageRecord(wire: wire)
      case .stack(let wire): try ClusterStack(wire: wire)
      case .stackDeploy(let wire): try StackDeploy(wire: wire)
      case .operation(let wire): try ClusterOperation(wire: wire)
      case .request(let wire): try RequestRecord(wire: wire)
      case .remove, .check: throw WarrenError(.internalError, "Not an object.")
      }
    } catch { throw StoreCommand.tooNew(index, "holds a value unknown here (\(error))") }
  }
}
