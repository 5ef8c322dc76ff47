/// One line of the audit log. Its time is that of its creation.
package struct AuditRecord: Hashable, Sendable, Identifiable {
  package enum Result: UInt8, Sendable, CaseIterable {
    case ok = 1
    /// The call still runs, or its manager stopped meanwhile.
    case started
    case failed, denied
  }

  /// How many are kept, without the refusals.
  package static let mostKept = 5000
  /// Refusals have a limit of their own, so that a caller without rights cannot flush the other records.
  package static let mostRefusals = 1000

  package let id: Identifier<AuditRecord>
  package var meta = Meta()
  /// A context's name, `USER@NODE` on a socket, or `node/NAME`.
  package var caller: String
  /// Of the caller's context.
  package var serial = ""
  package var action: String
  package var object = ""
  package var stacks: [String] = []
  /// Of `exec` and `run`. It may hold a password, so it stays out of the manager's log.
  package var command = ""
  package var result = Result.ok
  /// Why the call was denied, or the code of its error.
  package var reason = ""
  package var unknown = UnknownFields()

  package init(id: Identifier<AuditRecord>, caller: String, action: String) {
    self.id = id
    self.caller = caller
    self.action = action
  }
}
