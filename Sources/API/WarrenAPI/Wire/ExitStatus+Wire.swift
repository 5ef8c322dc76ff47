package import ClusterModel
package import WarrenProto

extension ExitStatus {
  package init(wire: Warren_V1_ExitStatus) {
    let legacy = Cause(legacyReason: wire.reason)
    // If a newer release sent a cause that this one does not know, derive the cause from the `reason` text instead.
    let given = try? Cause(wire: wire.cause, default: legacy, field: "ExitStatus.cause")
    // A 0.3.0 worker does not know the `cause` field, so it updates only `reason` when it stops a task. If `reason`
    // says that the task was stopped on request, ignore `cause`, which may be out of date.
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
