import ClusterModel
import ClusterSecurity

/// How a manager treats one RPC before its handler runs. A test checks the table against the proto files.
struct RPCPolicy: Sendable {
  enum Trait: Sendable {
    /// Needs worker sessions or the leader's view of its peers, so a follower forwards it. Other calls are served
    /// where they arrive: Raft carries their reads and writes to the leader.
    case forwardedToLeader
    /// Forwarded only if it concerns data or a port of Warren, about which the leader asks the nodes.
    case forwardedForData
    /// Runs on its connection's event loop, because a thread hop would take as long as its work.
    case runsInline
    /// Open to a node whose certificate still has its previous role.
    case allowsChangedRole
    /// Open to an administrator whose certificate is signed by the authority that is being replaced.
    case allowsOldAuthority
    /// Makes something with a lifetime, so it needs a correct clock.
    case issuesCredentials
  }

  let access: AccessRule
  private let traits: Set<Trait>

  private init(_ access: AccessRule, _ traits: Trait...) {
    self.access = access
    self.traits = Set(traits)
  }

  func has(_ trait: Trait) -> Bool { traits.contains(trait) }

  /// - Throws: `permissionDenied` for a method without a row.
  static func of(_ method: String) throws(WarrenError) -> RPCPolicy {
    if let policy = table[method] { return policy }
    throw WarrenError(.permissionDenied, "\(method) has no access policy; this is a bug in warren; report it")
  }

  /// By method name, for `warren.v1.WarrenAPI` and `warren.v1.WorkerSessions`.
  static let table: [String: RPCPolicy] = [
    "Session": RPCPolicy(.nodes, .forwardedToLeader),
    "Operate": RPCPolicy(.nodes, .forwardedToLeader),

    "ListNodes": RPCPolicy(.adminsAndManagers),
    "GetNode": RPCPolicy(.workersOwnObjects),
    // A node drains and removes itself when it leaves.
    "UpdateNode": RPCPolicy(.nodesOwnObjects),
    "RemoveNode": RPCPolicy(.nodesOwnObjects, .forwardedToLeader),
    "ChangeNodeRole": RPCPolicy(.admins, .forwardedToLeader),

    "CreateService": RPCPolicy(.admins, .runsInline, .forwardedForData),
    "UpdateService": RPCPolicy(.admins, .runsInline, .forwardedForData),
    "DeleteService": RPCPolicy(.admins, .runsInline),
    "ChangeRollout": RPCPolicy(.admins, .forwardedForData),
    "ApplyServices": RPCPolicy(.admins, .forwardedForData),
    "CheckDeploy": RPCPolicy(.admins, .forwardedToLeader),
    "ControlServices": RPCPolicy(.admins, .forwardedToLeader),
    "Rebalance": RPCPolicy(.admins, .forwardedToLeader),
    "StartRun": RPCPolicy(.admins, .forwardedToLeader),
    "AttachRun": RPCPolicy(.admins, .forwardedToLeader),
    "EndRun": RPCPolicy(.admins, .forwardedToLeader),
    "GetService": RPCPolicy(.adminsAndManagers),
    "ListServices": RPCPolicy(.adminsAndManagers),
    "ServiceLogs": RPCPolicy(.admins, .forwardedToLeader),

    "GetStack": RPCPolicy(.admins),
    "GetStackFiles": RPCPolicy(.admins),
    "RollBackStack": RPCPolicy(.admins, .forwardedToLeader),
    "DeleteStacks": RPCPolicy(.admins),
    "StartVolumeMove": RPCPolicy(.admins),
    "StartDrain": RPCPolicy(.admins),
    "StartFailover": RPCPolicy(.admins, .forwardedToLeader),
    "VerifyVolume": RPCPolicy(.admins, .forwardedToLeader),
    // The leader is the manager that has to reach the repository.
    "StartRestore": RPCPolicy(.admins, .forwardedToLeader),
    "CancelOperation": RPCPolicy(.admins),
    // Only the leader knows how far a copy is.
    "GetOperation": RPCPolicy(.admins, .forwardedToLeader),
    "ListOperations": RPCPolicy(.admins, .forwardedToLeader),

    "ListTasks": RPCPolicy(.workersOwnObjects),
    "GetTask": RPCPolicy(.workersOwnObjects),
    "WatchTasks": RPCPolicy(.workersOwnObjects),
    "Exec": RPCPolicy(.admins, .forwardedToLeader),
    "CopyFromTask": RPCPolicy(.admins, .forwardedToLeader),
    "CopyToTask": RPCPolicy(.admins, .forwardedToLeader),
    "ListProcesses": RPCPolicy(.admins, .forwardedToLeader),
    "SignalTask": RPCPolicy(.admins, .forwardedToLeader),

    "LoadImage": RPCPolicy(.admins, .forwardedToLeader),
    "PullImage": RPCPolicy(.admins, .forwardedToLeader),
    "ListImages": RPCPolicy(.admins, .forwardedToLeader),
    "PruneImages": RPCPolicy(.admins, .forwardedToLeader),

    "ShareImage": RPCPolicy(.nodesOwnObjects, .forwardedToLeader),
    "CreateSecret": RPCPolicy(.admins),
    "UpdateSecret": RPCPolicy(.admins),
    "GetSecretByName": RPCPolicy(.admins),
    "DeleteSecret": RPCPolicy(.admins),
    "ListSecrets": RPCPolicy(.admins),

    "GetStatus": RPCPolicy(.admins, .forwardedToLeader),
    "AddCertificate": RPCPolicy(.admins),
    "ImportCertificate": RPCPolicy(.admins),
    "ListCertificates": RPCPolicy(.admins),
    "RenewCertificate": RPCPolicy(.admins),
    "DeleteCertificate": RPCPolicy(.admins),
    "AddAlert": RPCPolicy(.admins),
    "ListAlerts": RPCPolicy(.admins),
    // It must take the route of real alerts.
    "TestAlert": RPCPolicy(.admins, .forwardedToLeader),
    "DeleteAlert": RPCPolicy(.admins),
    "SilenceAlerts": RPCPolicy(.admins),

    "EnableIngress": RPCPolicy(.admins, .forwardedToLeader),
    "DisableIngress": RPCPolicy(.admins),
    "GetIngress": RPCPolicy(.admins, .forwardedToLeader),

    "CreateNetwork": RPCPolicy(.admins),
    "GetNetwork": RPCPolicy(.admins),
    "DeleteNetwork": RPCPolicy(.admins),
    "ListNetworks": RPCPolicy(.admins),
    "ListPeers": RPCPolicy(.admins, .forwardedToLeader),
    "CheckSecondPort": RPCPolicy(.nodesOwnObjects, .forwardedToLeader),
    "ProbePorts": RPCPolicy(.adminsAndManagers),
    "ListUsage": RPCPolicy(.admins, .forwardedToLeader),

    "PutBackupDestination": RPCPolicy(.admins, .forwardedToLeader),
    "DeleteBackupDestination": RPCPolicy(.admins, .forwardedToLeader),
    "ListBackups": RPCPolicy(.admins, .forwardedToLeader),
    "ListBackupSnapshots": RPCPolicy(.admins, .forwardedToLeader),
    "RunBackup": RPCPolicy(.admins, .forwardedToLeader),
    "CheckBackups": RPCPolicy(.admins, .forwardedToLeader),
    "RepairBackups": RPCPolicy(.admins, .forwardedToLeader),
    "PruneBackups": RPCPolicy(.admins, .forwardedToLeader),
    "StartDrills": RPCPolicy(.admins),

    "CreateVolume": RPCPolicy(.admins),
    "UpdateVolume": RPCPolicy(.admins),
    "GetVolumeByName": RPCPolicy(.admins, .forwardedToLeader),
    "DeleteVolume": RPCPolicy(.admins, .forwardedToLeader),
    "UndeleteVolume": RPCPolicy(.admins, .forwardedToLeader),
    "ListVolumes": RPCPolicy(.admins, .forwardedToLeader),
    "ReleaseVolume": RPCPolicy(.admins, .forwardedToLeader),
    "SyncFiles": RPCPolicy(.admins, .forwardedToLeader),
    "AdoptVolume": RPCPolicy(.admins, .forwardedToLeader),
    "MoveVolume": RPCPolicy(.admins, .forwardedToLeader),
    "ExportVolume": RPCPolicy(.admins, .forwardedToLeader),
    "RenewExport": RPCPolicy(.admins, .forwardedToLeader),
    "ImportVolume": RPCPolicy(.admins, .forwardedToLeader),

    "JoinCluster": RPCPolicy(AccessRule(allowsUnauthenticated: true)),
    "RequestCertificate": RPCPolicy(AccessRule(manager: .own, worker: .own, allowsExpired: true), .allowsChangedRole),
    "GenerateJoinToken": RPCPolicy(.admins, .issuesCredentials),
    "IssueAdminCertificate": RPCPolicy(.admins, .issuesCredentials),
    "RevokeCertificate": RPCPolicy(.admins),
    // The administrator who began a rotation may watch it.
    "RotateAuthority": RPCPolicy(.admins, .issuesCredentials, .allowsOldAuthority),
    "BackupCluster": RPCPolicy(.admins),
    // Also how a worker learns of the other managers.
    "GetClusterInfo": RPCPolicy(.allRoles, .forwardedToLeader),
    "StreamEvents": RPCPolicy(.adminsAndManagers),
  ]
}

extension AccessRule {
  fileprivate static let admins = AccessRule(admin: .everything)
  fileprivate static let adminsAndManagers = AccessRule(admin: .everything, manager: .everything)
  fileprivate static let allRoles = AccessRule(admin: .everything, manager: .everything, worker: .everything)
  fileprivate static let nodes = AccessRule(manager: .own, worker: .own)
  fileprivate static let workersOwnObjects = AccessRule(admin: .everything, manager: .everything, worker: .own)
  fileprivate static let nodesOwnObjects = AccessRule(admin: .everything, manager: .own, worker: .own)
}
