import AccessControl
import ClusterModel
import ClusterSecurity
import ClusterStore
import Consensus
import GRPCCore
import Logging
import WarrenAPI

/// Writes a call's audit record, and enforces the limits of viewers and deployers, on the manager that serves the call.
struct AuditInterceptor: ServerInterceptor {
  let store: ClusterStore
  let log: any ReplicatedLog
  let disks: DiskAdmission
  let gap: AuditGap
  let logger: Logger

  func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingServerRequest<Input>, context: ServerContext,
    next: @Sendable (StreamingServerRequest<Input>, ServerContext) async throws -> StreamingServerResponse<Output>
  ) async throws -> StreamingServerResponse<Output> {
    let policy = try RPCPolicy.of(context.descriptor.method)
    guard let call = AuthorizedCall.current, policy.action != nil || call.context != nil else {
      return try await next(request, context)
    }
    let messages = SerialIterator(over: request.messages)
    var first = try await messages.next()
    let subject = CallSubject(of: first)
    if call.deployer != nil, !ReadConsistency.mayBeStale { _ = try await log.readBarrier() }
    let audit = auditedCall(call, subject, policy)
    // Errors thrown before the request is admitted quote only the request itself, so they need no filtering.
    var isAdmitted = false
    do {
      if let role = call.context?.role, var message = first {
        if call.isBrowser { try BrowserLimits.check(message) }
        if let deployer = call.deployer {
          message = try deployer.admit(message, entersContainers: policy.has(.entersContainers), in: store.view)
        }
        try FieldFilter.check(request: message, for: role)
        first = message
      }
      isAdmitted = true
      // Sensitive fields are masked in the responses to a viewer, so a viewer's reads need no audit record.
      if policy.actsOutsideStore, !subject.isHarmless, call.context?.role != .viewer { await audit.begin() }
      let admitted = StreamingServerRequest(metadata: request.metadata, messages: messages.resumed(with: first))
      var response = try await ClusterStore.$reviewer.serve(with: audit) { try await next(admitted, context) }
      var contents = try response.accepted.get()
      contents.producer = { [producer = contents.producer] writer in
        do {
          let filtered = RPCWriter(wrapping: FilteringWriter(base: writer, call: call, store: store))
          let trailers = try await producer(call.context == nil ? writer : filtered)
          await audit.end(nil)
          return trailers
        } catch {
          // Do not audit a cancelled interactive session as a failure: clients close it once they have the exit code.
          let isSession = ["Exec", "AttachRun"].contains(call.method)
          let wasClosed = error.original is CancellationError || (error.original as? WarrenError)?.code == .cancelled
          await audit.end(isSession && wasClosed ? nil : error.original)
          throw call.deployer?.narrow(error: error.original, in: store.view) ?? error
        }
      }
      response.accepted = .success(contents)
      return response
    } catch {
      await audit.end(error.original)
      guard isAdmitted, let deployer = call.deployer else { throw error.original }
      throw deployer.narrow(error: error.original, in: store.view)
    }
  }

  /// Audits a call that `AccessInterceptor` has refused.
  func record<Input: Sendable>(
    _ refusal: WarrenError, of call: AuthorizedCall, _ request: StreamingServerRequest<Input>
  ) async throws {
    let first = call.context == nil ? nil : try? await SerialIterator(over: request.messages).next()
    await auditedCall(call, CallSubject(of: first), try RPCPolicy.of(call.method)).end(refusal)
  }

  /// Audits a call whose client certificate was revoked or has expired, without reading the request.
  func record(_ refusal: WarrenError, of method: String, by caller: String, serial: String) async {
    var record = AuditRecord(id: .random(), caller: caller, action: RPCPolicy.action(of: method))
    record.serial = serial
    let call = AuditedCall(record, recordsChanges: false, deployer: nil, gap: gap, store: store, logger: logger)
    await call.end(WarrenError(.permissionDenied, refusal.message))
  }

  private func auditedCall(_ call: AuthorizedCall, _ subject: CallSubject, _ policy: RPCPolicy) -> AuditedCall {
    let action = call.context == nil ? policy.action ?? call.method : RPCPolicy.action(of: call.method)
    var record = AuditRecord(id: .random(), caller: call.callerName, action: action)
    record.serial = call.serial ?? ""
    subject.describe(in: &record, store.view)
    return AuditedCall(
      record, recordsChanges: policy.action != nil, deployer: call.deployer, disks: disks, gap: gap, store: store,
      logger: logger)
  }
}

extension ManagerAPI {
  /// The audit record of the call that is being served.
  var audit: AuditedCall? { ClusterStore.reviewer as? AuditedCall }
}

private struct FilteringWriter<Element: Sendable>: RPCWriterProtocol {
  let base: RPCWriter<Element>
  let call: AuthorizedCall
  let store: ClusterStore

  func write(_ element: Element) async throws { try await write(contentsOf: [element]) }

  func write(contentsOf elements: some Sequence<Element>) async throws {
    guard let role = call.context?.role else { return try await base.write(contentsOf: elements) }
    var shown = Array(elements)
    if let deployer = call.deployer { shown = shown.compactMap { deployer.narrow($0, in: store.view) } }
    let reader = call.isBrowser ? BrowserLimits.answerRole : role
    try await base.write(contentsOf: shown.map { try FieldFilter.answer($0, for: reader) })
  }
}

extension Error {
  /// The error that a handler or a later interceptor threw, without the `RPCError` in which gRPC wraps it.
  var original: any Error {
    guard let status = self as? RPCError, status.code == .unknown, status.message.isEmpty else { return self }
    return status.cause ?? status
  }
}
