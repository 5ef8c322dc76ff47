package import ClusterModel
package import WarrenProto

extension ExitStatus {
  package init(wire: Warren_V1_ExitStatus) {
    let legacy = Cause(legacyReason: wire.reason)
    // A cause of a later release must not make the report unreadable.
    let given = try? Cause(wire: wire.cause, default: legacy, field: "ExitStatus.cause")
    // A worker of 0.3.0 that stops a task rewrites the reason, and keeps the earlier cause as an unknown field.
    let cause = legacy == .stoppedOnRequest ? legacy : given ?? legacy
    self.init(code: wire.code, cause: cause, reason: wire.reason, at: wire.hasAt ? Timestamp(wire: wire.at) : .epoch)
    lastLines = wire.lastLines
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_ExitStatus {
    var message = Warren_V1_ExitStatus()
    message.code = code
    message.cause = Warren_V1_ExitCause(cause)
    message.reason = reason
    message.lastLines = lastLines
    if at != .epoch { message.at = at.wire }
    message.restore(unknown)
    return message
  }
}
