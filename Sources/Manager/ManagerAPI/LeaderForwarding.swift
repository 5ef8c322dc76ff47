import ClusterModel
import ClusterSecurity
package import ClusterStore
package import ClusterTLS
package import Consensus
import DataRules
import Dispatching
package import GRPCCore
package import Leader
package import NodeMembership
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// Forwards calls to the leader if they need the workers' sessions or the leader's view of the other managers. All
/// other calls are handled locally, because Raft itself forwards their reads and writes to the leader.
package struct LeaderForwarding: ServerInterceptor {
  private let store: ClusterStore
  private let log: RaftMember
  private let duties: LeaderDuties
  private let book: PeerBook
  private let credentials: CurrentCredentials

  package init(
    store: ClusterStore, log: RaftMember, duties: LeaderDuties, book: PeerBook, credentials: CurrentCredentials
  ) {
    self.store = store
    self.log = log
    self.duties = duties
    self.book = book
    self.credentials = credentials
  }

  package func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingServerRequest<Input>, context: ServerContext,
    next: @Sendable (StreamingServerRequest<Input>, ServerContext) async throws -> StreamingServerResponse<Output>
  ) async throws -> StreamingServerResponse<Output> {
    let policy = try RPCPolicy.of(context.descriptor.method)
    guard policy.has(.forwardedForData), duties.activeDispatcher == nil else {
      guard policy.has(.forwardedToLeader) else { return try await next(request, context) }
      return try await forward(request, context, next)
    }
    let single = try await ServerRequest(stream: request)
    let request = StreamingServerRequest(single: single)
    guard store.view.concernsData(single.message) else { return try await next(request, context) }
    return try await forward(request, context, next)
  }

  private func forward<Input: Sendable, Output: Sendable>(
    _ request: StreamingServerRequest<Input>, _ context: ServerContext,
    _ next: @Sendable (StreamingServerRequest<Input>, ServerContext) async throws -> StreamingServerResponse<Output>
  ) async throws -> StreamingServerResponse<Output> {
    guard !ReadConsistency.mayBeStale, let call = AuthorizedCall.current,
      let (leader, term) = try await leader(for: call), let own = credentials.value
    else { return try await next(request, context) }
    // An outdated leader would ignore the fields that it does not know, such as that of a dry run.
    let isOutdated = store.view.logHolders.contains { $0.apiAddress == leader.apiAddress && $0.isOutdated }
    if isOutdated, try RPCPolicy.of(context.descriptor.method).action != nil { try store.view.refuseOutdatedManagers() }
    let metadata = try call.forwarding(by: own.identity)
    let dial = ManagerDial(
      try HostPort(manager: leader.apiAddress), tls: ManagerTLS(credentials, now: store.now), timeout: nil)
    return StreamingServerResponse(of: Output.self) { writer in
      try await context.whileConnected {
        try await whileLeading(in: term) {
          try await Self.pass(
            StreamingServerRequest(metadata: metadata, messages: request.messages), context.descriptor, writer, dial)
        }
      }
    }
  }

  /// Cancels `body` when the leadership changes. Otherwise a call to a partitioned leader would hang until a timeout.
  private func whileLeading(in term: UInt64, _ body: @Sendable @escaping () async throws -> Metadata) async throws
    -> Metadata
  {
    try await withCancellation(
      when: {
        for await leadership in log.leadershipChanges() where leadership.term != term { break }
        try Task.checkCancellation()
        return WarrenError(
          .unavailable, "the leader changed while it was asked; it may have done it; try again", reason: .leaderChanged)
      }, { try await withCancellation(when: { try await log.leaderless() }, body) })
  }

  /// The leader and its term; nil if this manager leads.
  /// - Throws: `unavailable` if no leader is elected within the timeout of a read.
  private func leader(for call: AuthorizedCall) async throws -> (PeerBook.Entry, term: UInt64)? {
    if duties.activeDispatcher != nil { return nil }
    // The read barrier waits for a leader if there is none.
    _ = try await log.readBarrier()
    let overview = log.overview
    if overview.leader == overview.own {
      try await duties.begun()
      return nil
    }
    if case .forwarded = call.caller { throw Self.moved }
    guard let entry = book.entry(of: overview.leader), !entry.apiAddress.isEmpty else { throw Self.moved }
    return (entry, overview.term)
  }

  static let moved = WarrenError(.unavailable, "the leader has just changed; nothing was done; try again")

  private static func pass<Input: Sendable, Output: Sendable>(
    _ request: StreamingServerRequest<Input>, _ method: MethodDescriptor, _ writer: RPCWriter<Output>,
    _ dial: ManagerDial
  ) async throws -> Metadata {
    // Return errors in a `Result`, so that `dial` does not retry. The request stream has already been consumed.
    let outcome: Swift.Result<Metadata, any Error>
    do {
      outcome = try await dial.call { client, options in
        do {
          let metadata = try await client.bidirectionalStreaming(
            request: StreamingClientRequest(metadata: request.metadata) { upstream in
              for try await message in request.messages { try await upstream.write(message) }
            }, descriptor: method, serializer: AnyMessage<Input>(), deserializer: AnyMessage<Output>(), options: options
          ) { response in
            for try await message in response.messages { try await writer.write(message) }
            return Metadata()
          }
          return .success(metadata)
        } catch {
          return .failure(error)
        }
      }
    } catch ManagerDial.Failure.answered(let error) { throw error } catch ManagerDial.Failure.silent(let error) {
      throw WarrenError(.unavailable, "the leader cannot be reached from this manager; \(error.message)")
    }
    do { return try outcome.get() } catch let error as RPCError {
      if error.detail == nil, error.code == .unavailable {
        throw WarrenError(
          .unavailable, "the connection to the leader was lost in the middle; it may have ended; try again")
      }
      // Drop the error's metadata: headers from the leader's connection would break the caller's connection.
      throw RPCError(WarrenError(error))
    }
  }
}

extension StoreView {
  /// Whether handling the request requires querying the nodes. Assumes so if the request names an unknown service.
  fileprivate func concernsData(_ message: some Sendable) -> Bool {
    func asks(_ specs: [Warren_V1_ServiceSpec]) -> Bool {
      let specs = specs.compactMap { try? ServiceSpec(wire: $0) }
      return DataSurvey.pathsToSurvey(for: specs, in: self) != nil || specs.contains(where: publishesOwnPort)
    }
    switch message {
    case let request as Warren_V1_CreateServiceRequest: return asks([request.spec])
    case let request as Warren_V1_ApplyServicesRequest: return request.hasIntent || asks(request.changes.map(\.spec))
    case let request as Warren_V1_UpdateServiceRequest where request.hasSpec: return asks([request.spec])
    case let request as Warren_V1_UpdateServiceRequest:
      return (try? findService(request.id)).map { DataSurvey.pathsToSurvey(for: [$0.spec], in: self) != nil } ?? true
    case let request as Warren_V1_ChangeRolloutRequest:
      return (try? findService(request.id)).map { DataSurvey.pathsToSurvey(forRollbackOf: $0, in: self) != nil } ?? true
    default: return true
    }
  }
}

/// Serializes a protobuf message whose type is known only at run time, as in a gRPC interceptor.
private struct AnyMessage<Value: Sendable>: MessageSerializer, MessageDeserializer {
  func serialize<Bytes: GRPCContiguousBytes>(_ value: Value) throws -> Bytes {
    guard let message = value as? any SwiftProtobuf.Message else { throw Self.foreign }
    return Bytes(try message.serializedBytes() as [UInt8])
  }

  func deserialize<Bytes: GRPCContiguousBytes>(_ bytes: Bytes) throws -> Value {
    guard let type = Value.self as? any SwiftProtobuf.Message.Type,
      let value = try type.init(serializedBytes: bytes.withUnsafeBytes { Array($0) }) as? Value
    else { throw Self.foreign }
    return value
  }

  private static var foreign: WarrenError {
    WarrenError(.internalError, "\(Value.self) is not a message; this is a bug; report it")
  }
}
