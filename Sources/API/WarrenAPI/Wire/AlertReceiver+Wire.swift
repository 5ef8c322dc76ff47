package import ClusterModel
import FoundationEssentials
package import WarrenProto

extension AlertReceiver {
  package init(wire: Warren_V1_AlertReceiver) throws(WarrenError) {
    self.init(id: ID(wire.id), name: wire.name)
    meta = Meta(wire: wire.meta)
    format = try Format(wire: wire.format, default: .json, field: "AlertReceiver.format")
    after = Duration(wire: wire.after)
    stack = wire.stack
    sealedURL = Array(wire.sealedURL)
    redactedURL = wire.redactedURL
    notices = try wire.notices.map(AlertNotice.init(wire:))
    if wire.hasFailure { failure = DeliveryFailure(wire: wire.failure) }
    unknown = UnknownFields(of: wire)
  }

  /// Creates an alert receiver from a request. The URL is left out: the caller must encrypt it and then set it.
  package init(id: ID, _ request: Warren_V1_AddAlertRequest) throws(WarrenError) {
    self.init(id: id, name: request.name)
    format = try Format(wire: request.format, default: .json, field: "AddAlertRequest.format")
    if request.hasAfter { after = Duration(wire: request.after) }
    stack = request.stack
  }

  package var wire: Warren_V1_AlertReceiver {
    .with {
      $0.id = id.rawValue
      $0.meta = meta.wire
      $0.name = name
      $0.format = Warren_V1_AlertFormat(format)
      $0.after = after.wire
      $0.stack = stack
      $0.sealedURL = Data(sealedURL)
      $0.redactedURL = redactedURL
      $0.notices = notices.map(\.wire)
      if let failure { $0.failure = failure.wire }
      $0.restore(unknown)
    }
  }
}

extension AlertNotice {
  init(wire: Warren_V1_AlertNotice) throws(WarrenError) {
    self.init(try Condition(wire: wire.condition))
    if wire.hasEndedAt { endedAt = Timestamp(wire: wire.endedAt) }
    isDelivered = wire.delivered
    flapHold = Duration(wire: wire.flapHold)
    if wire.hasRaisedAt { raisedAt = Timestamp(wire: wire.raisedAt) }
    isWithdrawn = wire.withdrawn
  }

  var wire: Warren_V1_AlertNotice {
    .with {
      $0.condition = condition.wire
      if let endedAt { $0.endedAt = endedAt.wire }
      $0.delivered = isDelivered
      $0.flapHold = flapHold.wire
      if let raisedAt { $0.raisedAt = raisedAt.wire }
      $0.withdrawn = isWithdrawn
    }
  }
}

extension DeliveryFailure {
  init(wire: Warren_V1_DeliveryFailure) {
    self.init(since: Timestamp(wire: wire.since))
    count = Int(wire.count)
    lastAt = Timestamp(wire: wire.lastAt)
    retryAt = Timestamp(wire: wire.retryAt)
    reason = wire.reason
  }

  var wire: Warren_V1_DeliveryFailure {
    .with {
      $0.count = UInt32(clamping: count)
      $0.since = since.wire
      $0.lastAt = lastAt.wire
      $0.retryAt = retryAt.wire
      $0.reason = reason
    }
  }
}

extension AlertSilence {
  init(wire: Warren_V1_AlertSilence) {
    self.init(ConditionSubject(wire: wire.subject), until: Timestamp(wire: wire.until))
  }

  package var wire: Warren_V1_AlertSilence {
    .with {
      $0.subject = subject.wire
      $0.until = until.wire
    }
  }
}
