/// One entry of the audit log. The entry's time is `meta.createdAt`.
package struct AuditRecord: Hashable, Sendable, Identifiable {
  package enum Result: UInt8, Sendable, CaseIterable {
    case ok = 1
    /// The call is still running, or its manager stopped before the call ended.
    case started
    case failed, denied
  }

  /// The maximum number of records kept, not counting denied calls.
  package static let mostKept = 5000
  /// Denied calls have a separate limit, so that a caller without rights cannot push the other records out of the log.
  package static let mostRefusals = 1000

  package let id: Identifier<AuditRecord>
  package var meta = Meta()
  /// Who made the call: a context's name, `USER@NODE` for a call over the local socket, or `node/NAME` for a node.
  package var caller: String
  /// The serial number of the calling context's certificate.
  package var serial = ""
  package var action: String
  package var object = ""
  package var stacks: [String] = []
  /// The command line of an `exec` or a `run`. It may contain a password, so it is never written to the manager's log.
  package var command = ""
  package var result = Result.ok
  /// Whether the call began work that outlasts it, such as a rollout. `ok` then says nothing about that work's outcome.
  package var isAccepted = false
  /// Why the call was denied, or the code of its error.
  package var reason = ""
  package var unknown = UnknownFields()

  package init(id: Identifier<AuditRecord>, caller: String, action: String) {
    self.id = id
    self.caller = caller
    self.action = action
  }
}
