import ClusterModel
import ClusterSecurity

/// How a manager treats one RPC before its handler runs. A test checks the table against the proto files.
struct RPCPolicy: Sendable {
  enum Trait: Hashable, Sendable {
    /// A follower forwards the call to the leader, because the call needs worker sessions or the leader's view. Any
    /// manager serves a call without this trait, and Raft passes its reads and writes to the leader.
    case forwardedToLeader
    /// A follower forwards the call only if the leader must ask the nodes about data or one of Warren's ports.
    case forwardedForData
    /// The handler runs on the connection's event loop, because switching threads would cost as much as the handler.
    case runsInline
    /// A node may make the call even if its role has changed and its certificate still states the old role.
    case allowsChangedRole
    /// Open to an administrator whose certificate is signed by the authority that is being replaced.
    case allowsOldAuthority
    /// The call issues a credential with an expiry time, so it needs a correct clock.
    case issuesCredentials
    /// The call's audit record is part of its first transaction, so a call that changes nothing leaves no record.
    case changes(String)
    /// The call reads data or keys, or acts outside the store, so its audit record is written before it starts.
    case acts(String)
    /// Open to viewers, who see only the fields that `FieldAccess` allows.
    case viewers
    /// Open to deployers, within the limits of `Deployer`.
    case deployers
    /// A browser that is logged in to the dashboard may make the call, if its role and `BrowserLimits` allow that. Such
    /// a call must not run new code, or return a credential or a file.
    case browsers
    /// The call lets the caller access everything that the programs inside a container can access.
    case entersContainers
  }

  let access: AccessRule
  /// The call's name in the audit log; nil for a call that is recorded only when it is refused.
  private(set) var action: String?
  private let traits: Set<Trait>

  private init(_ access: AccessRule, _ traits: Trait...) {
    var access = access
    if traits.contains(.viewers) { access.viewer = .everything }
    if traits.contains(.deployers) { access.deployer = .own }
    self.access = access
    self.traits = Set(traits)
    for trait in traits {
      switch trait {
      case .changes(let name), .acts(let name): action = name
      default: break
      }
    }
  }

  var actsOutsideStore: Bool { action.map { has(.acts($0)) } ?? false }

  func has(_ trait: Trait) -> Bool { traits.contains(trait) }

  /// The names of the methods that this role may call.
  static func methods(for role: NodeIdentity.Role, isBrowser: Bool) -> [String] {
    table.filter { $0.value.access.scope(for: role) != nil && ($0.value.has(.browsers) || !isBrowser) }.keys.sorted()
  }

  /// A method's name for users: its audit action, or else its name as words, such as `list alerts`.
  static func action(of method: String) -> String {
    table[method]?.action ?? method.replacing(/([a-z])([A-Z])/) { "\($0.1) \($0.2)" }.lowercased()
  }

  /// - Throws: `permissionDenied` for a method that is not in the table.
  static func of(_ method: String) throws(WarrenError) -> RPCPolicy {
    if let policy = table[method] { return policy }
    throw WarrenError(.permissionDenied, "\(method) has no access policy; this is a bug in warren; report it")
  }

  /// The policy of each method of `warren.v1.WarrenAPI` and `warren.v1.WorkerSessions`, by name.
  static let table: [String: RPCPolicy] = [
    "Session": RPCPolicy(.nodes, .forwardedToLeader),
    "Operate": RPCPolicy(.nodes, .forwardedToLeader),

    "ForecastLoss": RPCPolicy(.admins, .forwardedToLeader, .viewers, .deployers, .browsers),
    "ListNodes": RPCPolicy(.adminsAndManagers, .viewers, .deployers, .browsers),
    "GetNode": RPCPolicy(.workersOwnObjects, .viewers, .deployers),
    // A node drains and removes itself when it leaves.
    "UpdateNode": RPCPolicy(.nodesOwnObjects, .browsers, .changes("node update")),
    "RemoveNode": RPCPolicy(.nodesOwnObjects, .forwardedToLeader, .changes("node remove")),
    "ChangeNodeRole": RPCPolicy(
      AccessRule(admin: .everything, manager: .own), .forwardedToLeader, .changes("node role")),

    "CreateService": RPCPolicy(.admins, .runsInline, .forwardedForData, .changes("service create")),
    "UpdateService": RPCPolicy(.admins, .runsInline, .forwardedForData, .deployers, .changes("service update")),
    "DeleteService": RPCPolicy(.admins, .runsInline, .changes("service delete")),
    "ChangeRollout": RPCPolicy(.admins, .forwardedForData, .deployers, .browsers, .changes("service rollout")),
    "ApplyServices": RPCPolicy(.admins, .forwardedForData, .deployers, .changes("deploy")),
    "CheckDeploy": RPCPolicy(.admins, .forwardedToLeader, .viewers, .deployers, .browsers),
    "ControlServices": RPCPolicy(.admins, .forwardedToLeader, .deployers, .browsers, .changes("service control")),
    "Rebalance": RPCPolicy(.admins, .forwardedToLeader, .changes("node rebalance")),
    "StartRun": RPCPolicy(.admins, .forwardedToLeader, .deployers, .changes("run")),
    "AttachRun": RPCPolicy(.admins, .forwardedToLeader, .deployers, .entersContainers, .acts("attach")),
    "EndRun": RPCPolicy(.admins, .forwardedToLeader, .deployers, .changes("task stop")),
    "GetService": RPCPolicy(.adminsAndManagers, .viewers, .deployers, .browsers),
    "ListServices": RPCPolicy(.adminsAndManagers, .viewers, .deployers, .browsers),
    "ServiceLogs": RPCPolicy(.admins, .forwardedToLeader, .viewers, .deployers, .browsers),

    "GetStack": RPCPolicy(.admins, .viewers, .deployers, .browsers),
    "ClaimStack": RPCPolicy(.admins, .deployers, .changes("stack claim")),
    "ListStacks": RPCPolicy(.admins, .viewers, .deployers),
    // Not in the audit log, which a timer would fill. The deploys of a pass are in it.
    "FollowCheckout": RPCPolicy(.admins),
    "GetStackFiles": RPCPolicy(.admins, .acts("stack export")),
    "RollBackStack": RPCPolicy(.admins, .forwardedToLeader, .deployers, .browsers, .changes("stack rollback")),
    "CheckImages": RPCPolicy(.admins, .forwardedToLeader, .viewers, .deployers, .browsers),
    "StartUpdate": RPCPolicy(.admins, .forwardedToLeader, .deployers, .browsers, .changes("stack update")),
    "DeleteStacks": RPCPolicy(.admins, .changes("stack delete")),
    "StartVolumeMove": RPCPolicy(.admins, .changes("volume move")),
    "StartDrain": RPCPolicy(.admins, .changes("node drain")),
    "StartFailover": RPCPolicy(.admins, .forwardedToLeader, .changes("volume failover")),
    "VerifyVolume": RPCPolicy(.admins, .forwardedToLeader, .acts("volume verify")),
    // Forwarded because the leader performs the restore, so the leader must be able to reach the repository.
    "StartRestore": RPCPolicy(.admins, .forwardedToLeader, .browsers, .changes("backup restore")),
    "CancelOperation": RPCPolicy(.admins, .changes("operation cancel")),
    // Only the leader knows the progress of a copy.
    "GetOperation": RPCPolicy(.admins, .forwardedToLeader, .viewers, .deployers, .browsers),
    "ListOperations": RPCPolicy(.admins, .forwardedToLeader, .viewers, .deployers, .browsers),

    "ListTasks": RPCPolicy(.workersOwnObjects, .viewers, .deployers, .browsers),
    "GetTask": RPCPolicy(.workersOwnObjects, .viewers, .deployers),
    "WatchTasks": RPCPolicy(.workersOwnObjects, .viewers, .deployers),
    "Exec": RPCPolicy(.admins, .forwardedToLeader, .deployers, .entersContainers, .acts("exec")),
    "CopyFromTask": RPCPolicy(.admins, .forwardedToLeader, .deployers, .entersContainers, .acts("cp from")),
    "CopyToTask": RPCPolicy(.admins, .forwardedToLeader, .deployers, .entersContainers, .acts("cp to")),
    "ListProcesses": RPCPolicy(.admins, .forwardedToLeader, .deployers, .entersContainers),
    "SignalTask": RPCPolicy(.admins, .forwardedToLeader, .deployers, .entersContainers, .acts("kill")),

    "LoadImage": RPCPolicy(.admins, .forwardedToLeader, .deployers, .acts("image load")),
    "FindLayer": RPCPolicy(.admins, .forwardedToLeader, .deployers),
    "PullImage": RPCPolicy(.admins, .forwardedToLeader, .deployers, .acts("image pull")),
    "ListImages": RPCPolicy(.admins, .forwardedToLeader, .viewers, .deployers),
    "PruneImages": RPCPolicy(.admins, .forwardedToLeader, .acts("image prune")),
    "FollowImages": RPCPolicy(.admins, .changes("image follow")),

    "ShareImage": RPCPolicy(.nodesOwnObjects, .forwardedToLeader),
    "CreateSecret": RPCPolicy(.admins, .changes("secret create")),
    "UpdateSecret": RPCPolicy(.admins, .changes("secret update")),
    "GetSecretByName": RPCPolicy(.admins, .viewers, .acts("secret inspect")),
    "DeleteSecret": RPCPolicy(.admins, .changes("secret delete")),
    "ListSecrets": RPCPolicy(.admins, .viewers, .deployers, .browsers),

    "GetStatus": RPCPolicy(.admins, .forwardedToLeader, .viewers, .deployers, .browsers),
    "AddCertificate": RPCPolicy(.admins, .changes("certificate add")),
    "ImportCertificate": RPCPolicy(.admins, .changes("certificate import")),
    "ListCertificates": RPCPolicy(.admins, .viewers),
    "RenewCertificate": RPCPolicy(.admins, .changes("certificate renew")),
    "DeleteCertificate": RPCPolicy(.admins, .changes("certificate delete")),
    "AddAlert": RPCPolicy(.admins, .changes("alert add")),
    "ListAlerts": RPCPolicy(.admins, .viewers),
    // A test alert must be sent by the leader, like real alerts.
    "TestAlert": RPCPolicy(.admins, .forwardedToLeader, .acts("alert test")),
    "DeleteAlert": RPCPolicy(.admins, .changes("alert delete")),
    "SilenceAlerts": RPCPolicy(.admins, .browsers, .changes("alert silence")),

    "EnableIngress": RPCPolicy(.admins, .forwardedToLeader, .changes("ingress enable")),
    "DisableIngress": RPCPolicy(.admins, .changes("ingress disable")),
    "GetIngress": RPCPolicy(.admins, .forwardedToLeader, .viewers, .deployers, .browsers),

    "CreateNetwork": RPCPolicy(.admins, .changes("network create")),
    "GetNetwork": RPCPolicy(.admins, .viewers),
    "DeleteNetwork": RPCPolicy(.admins, .changes("network delete")),
    "ListNetworks": RPCPolicy(.admins, .viewers, .deployers),
    "ListPeers": RPCPolicy(.admins, .forwardedToLeader, .viewers, .browsers),
    "CheckSecondPort": RPCPolicy(.nodesOwnObjects, .forwardedToLeader),
    "ProbePorts": RPCPolicy(.adminsAndManagers),
    "ListUsage": RPCPolicy(.admins, .forwardedToLeader, .viewers, .deployers, .browsers),
    "MeasureDisks": RPCPolicy(.admins, .forwardedToLeader, .viewers, .browsers),

    "PutBackupDestination": RPCPolicy(.admins, .forwardedToLeader, .changes("backup destination")),
    "DeleteBackupDestination": RPCPolicy(.admins, .forwardedToLeader, .changes("backup delete")),
    "ListBackups": RPCPolicy(.admins, .forwardedToLeader, .viewers, .browsers),
    "ListBackupSnapshots": RPCPolicy(.admins, .forwardedToLeader, .viewers),
    "RunBackup": RPCPolicy(.admins, .forwardedToLeader, .browsers, .acts("backup run")),
    "CheckBackups": RPCPolicy(.admins, .forwardedToLeader, .acts("backup check")),
    "RepairBackups": RPCPolicy(.admins, .forwardedToLeader, .acts("backup repair")),
    "PruneBackups": RPCPolicy(.admins, .forwardedToLeader, .acts("backup prune")),
    "StartDrills": RPCPolicy(.admins, .changes("backup drill")),

    "CreateVolume": RPCPolicy(.admins, .deployers, .changes("volume create")),
    "UpdateVolume": RPCPolicy(.admins, .changes("volume update")),
    "GetVolumeByName": RPCPolicy(.admins, .forwardedToLeader, .viewers, .deployers),
    "DeleteVolume": RPCPolicy(.admins, .forwardedToLeader, .acts("volume delete")),
    "UndeleteVolume": RPCPolicy(.admins, .forwardedToLeader, .changes("volume undelete")),
    "ListVolumes": RPCPolicy(.admins, .forwardedToLeader, .viewers, .deployers, .browsers),
    "ReleaseVolume": RPCPolicy(.admins, .forwardedToLeader, .changes("volume release")),
    "SyncFiles": RPCPolicy(.admins, .forwardedToLeader, .deployers, .acts("volume sync")),
    "AdoptVolume": RPCPolicy(.admins, .forwardedToLeader, .changes("volume adopt")),
    "ExportVolume": RPCPolicy(.admins, .forwardedToLeader, .acts("volume export")),
    "RenewExport": RPCPolicy(.admins, .forwardedToLeader),
    "ImportVolume": RPCPolicy(.admins, .forwardedToLeader, .deployers, .acts("volume import")),

    "IssueContext": RPCPolicy(.admins, .issuesCredentials, .changes("context export")),
    "ListContexts": RPCPolicy(.admins),
    "RevokeContext": RPCPolicy(.admins, .changes("access revoke")),
    "ListAudit": RPCPolicy(.admins, .viewers, .deployers),

    "EnableDashboard": RPCPolicy(.admins, .changes("dashboard enable")),
    "DisableDashboard": RPCPolicy(.admins, .changes("dashboard disable")),
    "Invite": RPCPolicy(.admins, .issuesCredentials, .changes("access invite")),
    "ListInvitations": RPCPolicy(.admins),
    "AcceptInvitation": RPCPolicy(AccessRule(allowsUnauthenticated: true), .issuesCredentials, .changes("login")),
    "GetCaller": RPCPolicy(.admins, .viewers, .deployers, .browsers),
    "LogOut": RPCPolicy(.admins, .viewers, .deployers, .browsers, .changes("logout")),

    "JoinCluster": RPCPolicy(AccessRule(allowsUnauthenticated: true), .changes("node join")),
    "RequestCertificate": RPCPolicy(AccessRule(manager: .own, worker: .own, allowsExpired: true), .allowsChangedRole),
    "GenerateJoinToken": RPCPolicy(.admins, .issuesCredentials, .changes("cluster join-token")),
    "IssueAdminCertificate": RPCPolicy(.admins, .issuesCredentials, .changes("context export")),
    "RevokeCertificate": RPCPolicy(.admins, .changes("access revoke")),
    // Allows the old CA, so that the administrator who began a CA rotation can still watch its progress.
    "RotateAuthority": RPCPolicy(.admins, .issuesCredentials, .allowsOldAuthority, .changes("cluster rotate-ca")),
    "BackupCluster": RPCPolicy(.admins, .acts("cluster backup")),
    // Workers call this too, to learn of the other managers.
    "GetClusterInfo": RPCPolicy(.allRoles, .forwardedToLeader, .viewers, .deployers, .browsers),
    "StreamEvents": RPCPolicy(.adminsAndManagers, .viewers, .deployers, .browsers),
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
