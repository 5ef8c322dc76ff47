import ClusterModel
import ClusterStore

extension StoreTransaction {
  static let longestRequestID = 128

  /// The record of an earlier call with this request id; nil if there was none.
  func outcome(of method: String, requestID: String) throws(WarrenError) -> RequestRecord? {
    if requestID.utf8.count > Self.longestRequestID {
      throw WarrenError(
        .invalidArgument,
        "the request id has \(requestID.utf8.count) bytes; use one of at most \(Self.longestRequestID)")
    }
    guard !requestID.isEmpty, let record = view.request(Identifier(requestID)) else { return nil }
    if record.method != method {
      throw WarrenError(
        .invalidArgument,
        "request id \(requestID.quoted) is taken; a \(record.method) call used it; use a new one for each call")
    }
    return record
  }

  /// Returns the service that an earlier attempt of a retried request created or changed.
  /// - Throws: `deletedSince` if the service is gone. A plain "not found" would suggest that the request never ran.
  func service(of record: RequestRecord, id: some StringProtocol) throws(WarrenError) -> ClusterService {
    if let service = view.service(ServiceID(String(id))) { return service }
    throw WarrenError(
      .notFound,
      "service \(id) has been deleted; an earlier attempt of this \(record.method) call was executed before that; see: warren service list",
      reason: .deletedSince)
  }

  /// Records the request's outcome in the same transaction as its change, so that both are stored or neither.
  mutating func remember(_ method: String, requestID: String, object: String, previousReplicas: Int? = nil) throws {
    if requestID.isEmpty { return }
    var record = RequestRecord(id: Identifier(requestID), method: method, objectID: object)
    record.previousReplicas = previousReplicas
    try put(record)
  }
}

extension ManagerAPI {
  /// Runs `change` in a transaction, unless a request with this id has already been executed.
  @discardableResult
  func once(
    _ method: String, _ requestID: String, _ change: (inout StoreTransaction) throws -> String
  ) async throws -> String {
    try await store.update { transaction in
      if let record = try transaction.outcome(of: method, requestID: requestID) { return record.objectID }
      let id = try change(&transaction)
      try transaction.remember(method, requestID: requestID, object: id)
      return id
    }
  }
}
