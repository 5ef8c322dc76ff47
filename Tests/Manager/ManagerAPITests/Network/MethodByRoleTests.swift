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
    #expect(
      others.sorted() == ["CheckDeploy", "CheckImages", "MeasureDisks", "ServiceLogs", "StreamEvents", "WatchTasks"])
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
}
