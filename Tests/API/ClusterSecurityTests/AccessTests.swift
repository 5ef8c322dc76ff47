import ClusterModel
import ClusterSecurity
import Foundation
import Testing

@testable import ManagerAPI

@Suite struct AccessTests {
  let fixture: Fixture
  init() throws { fixture = try Fixture() }

  static let rules = RPCPolicy.table.mapValues(\.access)

  private func check(_ method: String, by caller: Caller, now: Timestamp) throws(WarrenError) -> AccessRule.Scope {
    try RPCPolicy.of(method).access.check(method, by: caller, now: now)
  }

  private func caller(_ role: NodeIdentity.Role) async throws -> Caller { .peer(try await fixture.verified(role)) }

  @Test func thePolicyTableListsExactlyTheRPCsInTheProtoFiles() throws {
    let protos = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../../api/proto")
    // Read all of Warren's proto files, so that new ones are covered too.
    let files = try FileManager.default.contentsOfDirectory(atPath: protos.path).filter { $0.hasSuffix(".proto") }
    let text = try files.map { try String(contentsOf: protos.appending(path: $0), encoding: .utf8) }.joined(
      separator: "\n")
    let methods = text.split(separator: "\n").compactMap { line -> String? in
      let words = line.split(whereSeparator: { " (".contains($0) })
      return words.first == "rpc" && words.count > 1 ? String(words[1]) : nil
    }
    #expect(methods.count > 30)
    #expect(Set(methods) == Set(Self.rules.keys))
  }

  @Test(arguments: Self.rules.keys.sorted())
  func accessRulesApplyToDirectAndForwardedCalls(_ method: String) async throws {
    let row = try #require(Self.rules[method])
    for role in NodeIdentity.Role.allCases {
      let direct = try await caller(role)
      let manager = try fixture.identity(.manager, "m1")
      for caller in [direct, .forwarded(try fixture.identity(role), by: manager)] {
        if let scope = row.scope(for: role) {
          #expect(try check(method, by: caller, now: Fixture.now) == scope)
        } else {
          let error = #expect(throws: WarrenError.self) { try check(method, by: caller, now: Fixture.now) }
          #expect(error?.code == .permissionDenied)
          #expect(
            error?.message.contains("n1") == true && error?.message.contains("has the role \(role.rawValue)") == true)
          for allowed in NodeIdentity.Role.allCases where row.scope(for: allowed) != nil {
            #expect(error?.message.contains(allowed.rawValue) == true)
          }
        }
      }
    }
  }

  @Test func anUnauthenticatedCallerMayOnlyJoinOrLogIn() {
    for method in Self.rules.keys {
      if ["JoinCluster", "AcceptInvitation"].contains(method) {
        #expect(throws: Never.self) { try check(method, by: .stranger, now: Fixture.now) }
      } else {
        let error = #expect(throws: WarrenError.self) { try check(method, by: .stranger, now: Fixture.now) }
        #expect(error?.code == .unauthenticated)
      }
    }
  }

  @Test func aLocalCallerHasAnAdministratorsAccess() {
    for (method, row) in Self.rules {
      #expect((try? check(method, by: .local, now: Fixture.now)) == row.admin)
    }
  }

  /// The methods are listed again here, so that a change to the table alone cannot widen a node's access.
  @Test func nodesMayCallExactlyTheListedMethods() {
    let reports: Set = [
      "ShareImage", "CheckSecondPort", "RequestCertificate", "Session", "Operate", "UpdateNode", "RemoveNode",
    ]
    let looksUp: Set = ["GetNode", "ListTasks", "GetTask", "WatchTasks"]
    func methods(_ role: NodeIdentity.Role, _ scope: AccessRule.Scope) -> Set<String> {
      Set(Self.rules.filter { $0.value.scope(for: role) == scope }.keys)
    }
    #expect(methods(.worker, .own) == reports.union(looksUp))
    #expect(methods(.worker, .everything) == ["GetClusterInfo"])
    #expect(methods(.manager, .own) == reports.union(["ChangeNodeRole"]))
    let ofManagers = ["GetClusterInfo", "ListNodes", "GetService", "ListServices", "StreamEvents", "ProbePorts"]
    #expect(methods(.manager, .everything) == looksUp.union(ofManagers))
  }

  @Test func exactlyTheListedMethodsAreForwardedToTheLeader() {
    let needSessions: Set = [
      "CopyFromTask", "CopyToTask", "ListProcesses", "SignalTask",
      "ControlServices", "Rebalance", "StartRun", "AttachRun", "EndRun", "StartRestore", "StartFailover",
      "Session", "Operate", "ServiceLogs", "Exec", "LoadImage", "PullImage", "ListImages", "PruneImages", "ListPeers",
      "ShareImage",
      "GetVolumeByName", "DeleteVolume", "ListVolumes", "AdoptVolume", "ExportVolume", "ImportVolume",
      "ListUsage", "MeasureDisks",
      "PutBackupDestination", "DeleteBackupDestination", "ListBackups", "ListBackupSnapshots", "RunBackup",
      "CheckBackups", "VerifyVolume", "RepairBackups", "PruneBackups",
      "SyncFiles", "UndeleteVolume", "ReleaseVolume", "RollBackStack", "CheckDeploy", "CheckSecondPort",
      "EnableIngress", "GetIngress", "FindLayer", "CheckImages", "StartUpdate", "ForecastLoss",
    ]
    let needPeers: Set = ["GetClusterInfo", "RemoveNode", "ChangeNodeRole", "GetStatus", "TestAlert"]
    let needActivity: Set = ["GetOperation", "ListOperations", "RenewExport"]
    let forwarded = Set(RPCPolicy.table.filter { $0.value.has(.forwardedToLeader) }.keys)
    #expect(forwarded == needSessions.union(needPeers).union(needActivity))
  }

  @Test func aCallerWithAnExpiredCertificateMayCallOnlyTheRenewalRPC() async throws {
    let peer = try await fixture.verified(
      .worker, issued: Fixture.now + Fixture.day * -100, grace: RenewalSchedule.grace)
    for method in Self.rules.keys where method != "RequestCertificate" {
      #expect(throws: WarrenError.self) { try check(method, by: .peer(peer), now: Fixture.now) }
    }
    #expect(try check("RequestCertificate", by: .peer(peer), now: Fixture.now) == .own)
  }

  @Test func anUnknownMethodIsRefusedForEveryCaller() async throws {
    for caller in [.local, .stranger, try await caller(.admin)] as [Caller] {
      #expect(throws: WarrenError.self) { try check("NoSuchMethod", by: caller, now: Fixture.now) }
    }
  }

  @Test func onlyAManagerWithAValidCertificateMayForwardACall() async throws {
    let (manager, worker, admin) = (
      try await fixture.verified(.manager), try await fixture.verified(.worker), try await fixture.verified(.admin)
    )
    let uri = try fixture.identity(.admin, "ops").uri
    #expect(
      try Caller(peer: manager, forwarded: [uri]) == .forwarded(fixture.identity(.admin, "ops"), by: manager.identity))
    #expect(try Caller(peer: manager, forwarded: []) == .peer(manager))
    #expect(try Caller(peer: nil, forwarded: []) == .stranger)
    for peer in [worker, admin, nil] as [VerifiedCertificate?] {
      let error = #expect(throws: WarrenError.self) { try Caller(peer: peer, forwarded: [uri]) }
      #expect(error?.code == .permissionDenied)
    }
    for values in [[uri, uri], ["root"], ["spiffe://c2/admin/ops"]] {
      #expect(throws: WarrenError.self) { try Caller(peer: manager, forwarded: values) }
    }
    let expired = try await fixture.verified(
      .manager, issued: Fixture.now + Fixture.day * -100, grace: RenewalSchedule.grace)
    #expect(throws: WarrenError.self) { try Caller(peer: expired, forwarded: [uri]) }
  }
}
