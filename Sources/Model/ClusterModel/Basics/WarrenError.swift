/// The error type that all modules share. Its code maps 1:1 to a gRPC status and to an exit code of the command line.
package struct WarrenError: Error, Sendable, CustomStringConvertible {
  /// The kind of failure. It decides the gRPC status and the exit code.
  package enum Code: String, Sendable, CaseIterable {
    case invalidArgument, notFound, alreadyExists, conflict, permissionDenied, unauthenticated, unavailable,
      deadlineExceeded
    case resourceExhausted, failedPrecondition, unimplemented, cancelled, dataLoss, internalError
  }

  /// A machine-readable detail for callers that must distinguish errors with the same code.
  package enum Reason: String, Sendable {
    /// The caller's node was removed from the cluster.
    case nodeRemoved
    /// The caller's node is still a manager, but its Raft member id has been replaced.
    case memberReplaced
    /// The call is a retry. The first attempt succeeded, and the object that it created or changed has since been
    /// deleted.
    case deletedSince
    /// The join has definitely failed: the cluster did not admit the machine.
    case notTakenIn
    /// The manager forwarded the call to a node that is no longer the leader. The call can be retried at once.
    case leaderChanged
    /// A manager runs a version of Warren that is too old for this call.
    case managersTooOld
    /// The caller's certificate was revoked.
    case certificateRevoked
    /// The cluster was restored from a backup and a node has not reported since, so data locations may be outdated.
    case restoreIncomplete
    /// A pull was skipped, because it would have replaced an image that was built or loaded.
    case imageNotFromRegistry
    /// A registry could not be reached, so it has said nothing about the image.
    case registryAway
    /// A build or a rehearsal failed for a cause outside the change, such as the network.
    case outage
    /// A change could not be tried on a copy, so nothing is known about it.
    case notRehearsed
    /// An unattended deploy was refused, because it would do something that its owner has to confirm.
    case needsConsent
  }

  /// An object that a request names, and that does not exist.
  package enum Missing: Sendable {
    case service(String), stack(String), node(String), volume(String)
  }

  package var code: Code
  /// The text for the operator: what happened, to which object, and, at the end, what to do next.
  package var message: String
  package var cause: (any Error)?
  package var reason: Reason?
  /// Set where a lookup fails, so that the API can suggest a name that its caller may see. It is not sent.
  package var missing: Missing?

  package init(_ code: Code, _ message: String, cause: (any Error)? = nil, reason: Reason? = nil) {
    self.code = code
    self.message = message
    self.cause = cause
    self.reason = reason
  }

  /// - Parameter list: the command that lists the objects of that kind.
  package init(missing: Missing, _ problem: String, see list: String) {
    self.init(.notFound, "\(problem); see: \(list)")
    self.missing = missing
  }

  /// The text to show a user for an error of any type.
  package static func message(of error: any Error) -> String { (error as? WarrenError)?.message ?? "\(error)" }

  package var description: String {
    guard let cause else { return message }
    return "\(message) (\(cause))"
  }
}

/// Runs a call whose object may already have been deleted.
///
/// - Returns: nil if the call throws `notFound`.
package func unlessMissing<Result: Sendable>(_ body: () async throws -> Result) async throws -> Result? {
  do {
    return try await body()
  } catch let error as WarrenError where error.code == .notFound {
    return nil
  }
}
