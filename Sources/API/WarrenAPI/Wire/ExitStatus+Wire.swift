package import ClusterModel
package import WarrenProto

extension ExitStatus {
  package init(wire: Warren_V1_ExitStatus) {
    let legacy = Cause(legacyReason: wire.reason)
    // An unknown cause from a later release must not make the report unreadable.
    let given = try? Cause(wire: wire.cause, default: legacy, field: "ExitStatus.cause")
    // When a 0.3.0 worker stops a task, it updates `reason` but leaves `cause` stale, since it does not know that
    // field. So in this case trust the reason.
    let cause = legacy == .stoppedOnRequest ? legacy : given ?? legacy
    self.init(code: wire.code, cause: cause, reason: wire.reason, at: Timestamp(wire: wire.at))
    lastLines = wire.lastLines
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_ExitStatus {
    .with {
      $0.code = code
      $0.cause = Warren_V1_ExitCause(cause)
      $0.reason = reason
      $0.lastLines = lastLines
      if at != .epoch { $0.at = at.wire }
      $0.restore(unknown)
    }
  }
}
