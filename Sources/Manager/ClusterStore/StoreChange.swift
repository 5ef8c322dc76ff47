package import ClusterModel
package import Raft

/// A change to one object: an addition (`old` is nil), an update, or a removal (`new` is nil).
///
/// The enum is indirect, because otherwise every value would take the space of two objects of the largest kind.
package indirect enum StoreChange: Sendable, Equatable {
  case cluster(old: Cluster?, new: Cluster?)
  case node(old: ClusterNode?, new: ClusterNode?)
  case service(old: ClusterService?, new: ClusterService?)
  case task(old: ClusterTask?, new: ClusterTask?)
  case token(old: JoinToken?, new: JoinToken?)
  case secret(old: ClusterSecret?, new: ClusterSecret?)
  case secretValue(old: SecretValue?, new: SecretValue?)
  case volume(old: ClusterVolume?, new: ClusterVolume?)
  case standbyGroup(old: StandbyGroup?, new: StandbyGroup?)
  case backupDestination(old: BackupDestination?, new: BackupDestination?)
  case backupRecord(old: BackupRecord?, new: BackupRecord?)
  case network(old: ClusterNetwork?, new: ClusterNetwork?)
  case alert(old: AlertReceiver?, new: AlertReceiver?)
  case certificate(old: IngressCertificate?, new: IngressCertificate?)
  case acmeAccount(old: ACMEAccount?, new: ACMEAccount?)
  case context(old: IssuedContext?, new: IssuedContext?)
  case auditRecord(old: AuditRecord?, new: AuditRecord?)
  case image(old: ImageRecord?, new: ImageRecord?)
  case stack(old: ClusterStack?, new: ClusterStack?)
  case stackDeploy(old: StackDeploy?, new: StackDeploy?)
  case operation(old: ClusterOperation?, new: ClusterOperation?)
  case request(old: RequestRecord?, new: RequestRecord?)

  package var kind: StoreObjectKind {
    switch self {
    case .cluster: .cluster
    case .node: .node
    case .service: .service
    case .task: .task
    case .token: .token
    case .secret: .secret
    case .secretValue: .secretValue
    case .volume: .volume
    case .standbyGroup: .standbyGroup
    case .backupDestination: .backupDestination
    case .backupRecord: .backupRecord
    case .network: .network
    case .alert: .alert
    case .certificate: .certificate
    case .acmeAccount: .acmeAccount
    case .context: .context
    case .auditRecord: .auditRecord
    case .image: .image
    case .stack: .stack
    case .stackDeploy: .stackDeploy
    case .operation: .operation
    case .request: .request
    }
  }
}

/// The changes that one log entry made.
package struct StoreEvent: Sendable, Equatable {
  package var index: LogIndex
  /// The time at which the transaction ran, by its proposer's clock.
  package var at: Timestamp
  package var changes: [StoreChange]
}
