import ClusterModel
import ClusterSecurity
import GRPCCore
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import Dispatching
@testable import ManagerAPI
@testable import ManagerCore
@testable import ManagerTestKit

/// Every method of the API, called over TLS in every role.
@Suite(.timeLimit(.minutes(10))) struct MethodByRoleTests {
  private struct Bytes: MessageSerializer, MessageDeserializer {
    func serialize<Target: GRPCContiguousBytes>(_ message: [UInt8]) throws -> Target { Target(message) }
    func deserialize<Source: GRPCContiguousBytes>(_ bytes: Source) throws -> [UInt8] {
      bytes.withUnsafeBytes { Array($0) }
    }
  }

  /// The access error of a call with an empty message; nil if the call was let through.
  private static func refusal(
    _ method: MethodDescriptor, _ client: GRPCClient<some ClientTransport>
  ) async -> (code: RPCError.Code, message: String)? {
    do {
      try await client.bidirectionalStreaming(
        request: StreamingClientRequest { try await $0.write([]) }, descriptor: method, serializer: Bytes(),
        deserializer: Bytes(),
        options: .defaults
      ) { response in
        if case .failure(let error) = response.accepted { throw error }
      }
      return nil
    } catch let error as RPCError {
      return error.code == .permissionDenied || error.code == .unauthenticated ? (error.code, error.message) : nil
    } catch {
      Issue.record("\(method.method): \(error)")
      return nil
    }
  }

  private static func sessions(_ store: ClusterStore) -> [any RegistrableRPCService] {
    let dispatcher = Dispatcher(store: store, logger: APIFixture.logger)
    return [
      WorkerSessionService(
        dispatcher: { dispatcher }, workers: ConnectedWorkers(), managers: ManagerListFeed(store: store)
      ) { _ in
        try AuthorizedCall.callingNode()
      }
    ]
  }

  @Test func aViewerMayOnlyRead() {
    let methods = RPCPolicy.table.filter { $0.value.access.scope(for: .viewer) != nil }.keys
    let others = methods.filter { !$0.hasPrefix("Get") && !$0.hasPrefix("List") }
    let expected = [
      "CheckDeploy", "CheckImages", "ForecastLoss", "LogOut", "MeasureDisks", "ServiceLogs", "StreamEvents",
      "WatchTasks",
    ]
    #expect(others.sorted() == expected)
    #expect(!methods.contains("GetStackFiles") && !methods.contains("ListProcesses"))
  }

  @Test(arguments: [NodeIdentity.Role.admin, .manager, .worker, .viewer, .deployer, nil])
  func everyMethodEnforcesItsAccessRuleOverTLS(_ role: NodeIdentity.Role?) async throws {
    try await NetworkFixture.run(services: Self.sessions) { fixture in
      let credentials = if let role { try await fixture.member(role, "x1") } else { nil as NodeCredentials? }
      let methods = Warren_V1_WarrenAPI.Method.descriptors + Warren_V1_WorkerSessions.Method.descriptors
      #expect(methods.count > 30 && Set(methods.map(\.method)) == Set(RPCPolicy.table.keys))
      try await fixture.withClient(credentials) { client in
        for method in methods {
          let row = try #require(RPCPolicy.table[method.method]).access
          let isAllowed = role.map { row.scope(for: $0) != nil } ?? row.allowsUnauthenticated
          let refusal = await Self.refusal(method, client)
          if isAllowed {
            #expect(refusal?.message.contains("needs") != true, "\(method.method)")
          } else {
            #expect(refusal?.code == (role == nil ? .unauthenticated : .permissionDenied), "\(method.method)")
            if let role {
              #expect(refusal?.message.contains("x1 has the role \(role.rawValue)") == true, "\(method.method)")
            }
          }
          // Let time pass, so that the throttle forgets the stranger's failures.
          fixture.pass(.seconds(10))
        }
      }
    }
  }

  @Test func anAdministratorInABrowserCanMakeOnlyTheChangesThatTheDashboardOffers() {
    let methods = RPCPolicy.methods(for: .admin, isBrowser: true)
    let changes = [
      "ChangeRollout", "ControlServices", "LogOut", "RollBackStack", "RunBackup", "SilenceAlerts", "StartRestore",
      "StartUpdate",
      "UpdateNode",
    ]
    #expect(methods.filter { RPCPolicy.table[$0]?.action != nil } == changes)
    #expect(!methods.contains { RPCPolicy.table[$0]?.has(.entersContainers) == true })
  }

  @Test func aBrowserCannotCallMethodsThatThePolicyDoesNotAllowForBrowsers() async throws {
    try await NetworkFixture.run(services: Self.sessions) { fixture in
      try await fixture.withClient(try await fixture.browser(.admin, "x1")) { client in
        for method in Warren_V1_WarrenAPI.Method.descriptors + Warren_V1_WorkerSessions.Method.descriptors
        where RPCPolicy.table[method.method]?.has(.browsers) == false {
          #expect(await Self.refusal(method, client)?.code == .permissionDenied, "\(method.method)")
        }
      }
    }
  }

  /// An administrator's context needs no record, so without the mark in the certificate this one would gain all rights.
  @Test func aBrowserIsRefusedIfItsLoginIsMissingFromTheStore() async throws {
    try await NetworkFixture.run { fixture in
      let credentials = try await fixture.browser(.admin, "x1")
      try await fixture.store.update { for context in $0.view.contexts { try $0.remove(context) } }
      try await fixture.withClient(credentials) { client in
        let refusal = await Self.refusal(Warren_V1_WarrenAPI.Method.ListNodes.descriptor, client)
        #expect(refusal?.code == .unauthenticated)
      }
    }
  }

  @Test func aBrowserCannotSendASpecOrChangeTheLabelsOfANode() async throws {
    try await NetworkFixture.run { fixture in
      try await fixture.connected(try await fixture.browser(.admin, "x1")) { stub in
        let spec = await #expect(throws: RPCError.self) {
          try await stub.startUpdate(.with { $0.deploy.stack = "shop" })
        }
        let labels = await #expect(throws: RPCError.self) {
          try await stub.updateNode(.with { $0.labels = ["zone": "a"] })
        }
        #expect(spec?.code == .permissionDenied && labels?.code == .permissionDenied)
      }
    }
  }
}
