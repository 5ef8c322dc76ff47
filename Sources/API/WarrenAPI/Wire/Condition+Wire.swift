package import ClusterModel
package import WarrenProto

extension ConditionSubject {
  package init(wire: Warren_V1_ConditionSubject) { self.init(wire.kind, wire.name) }

  package var wire: Warren_V1_ConditionSubject {
    .with {
      $0.kind = kind
      $0.name = name
    }
  }
}

extension SuggestedAction {
  /// Nil for a kind that only a newer version knows.
  init?(wire: Warren_V1_SuggestedAction) {
    guard let kind = Kind(rawValue: wire.kind) else { return nil }
    self.init(kind, wire.target, isWholeStep: wire.wholeStep)
  }

  package var wire: Warren_V1_SuggestedAction {
    .with {
      $0.kind = kind.rawValue
      $0.target = target
      $0.wholeStep = isWholeStep
    }
  }
}

extension Condition {
  package init(wire: Warren_V1_Condition) throws(WarrenError) {
    self.init(
      wire.kind, try Severity(wire: wire.severity, field: "Condition.severity"),
      ConditionSubject(wire: wire.subject), since: Timestamp(wire: wire.since), summary: wire.summary,
      nextStep: wire.nextStep, actions: wire.actions.compactMap(SuggestedAction.init(wire:)))
    id = wire.id
    detail = wire.detail
    nodes = wire.nodes.map { NodeID($0) }
    services = wire.services
    stacks = wire.stacks
    isSilenced = wire.silenced
  }

  package var wire: Warren_V1_Condition {
    .with {
      $0.id = id
      $0.kind = kind
      $0.severity = Warren_V1_ConditionSeverity(severity)
      $0.subject = subject.wire
      $0.since = since.wire
      $0.summary = summary
      $0.nextStep = nextStep
      $0.actions = actions.map(\.wire)
      $0.detail = detail
      $0.nodes = nodes.map(\.rawValue)
      $0.services = services
      $0.stacks = stacks
      $0.silenced = isSilenced
    }
  }
}

extension CrashStreak {
  init(wire: Warren_V1_CrashStreak) {
    self.init(since: Timestamp(wire: wire.since))
    count = Int(wire.count)
    lastAt = Timestamp(wire: wire.lastAt)
    lastRun = Duration(wire: wire.lastRun)
    earlier = wire.earlier.map(Timestamp.init(wire:))
  }

  var wire: Warren_V1_CrashStreak {
    .with {
      $0.count = UInt32(clamping: count)
      $0.since = since.wire
      $0.lastAt = lastAt.wire
      $0.lastRun = lastRun.wire
      $0.earlier = earlier.map(\.wire)
    }
  }
}

extension NodeFaults {
  init(wire: Warren_V1_NodeFaults) {
    self.init()
    isDiskLow = wire.diskLow
    isDiskFull = wire.diskFull
    lacksInodes = wire.lacksInodes
    daysUntilFull = Int(wire.daysUntilFull)
    largestItems = wire.largestItems.map(DiskItem.init(wire:))
    disks = wire.disks.map(DiskFault.init(wire:))
    isMeshDown = wire.meshDown
    isFirewallClosed = wire.firewallClosed
    dockerCopies = wire.dockerCopies
    failedHelpers = wire.failedHelpers
    unfinishedTakeovers = wire.unfinishedTakeovers
    isTakeoverRunning = wire.takeoverRunning
    dashboardProblem = wire.dashboardProblem
    if wire.hasCertificateExpiresAt { certificateExpiresAt = Timestamp(wire: wire.certificateExpiresAt) }
    unreachablePeers = wire.unreachablePeers.map { NodeID($0) }
  }

  var wire: Warren_V1_NodeFaults {
    .with {
      $0.diskLow = isDiskLow
      $0.diskFull = isDiskFull
      $0.lacksInodes = lacksInodes
      $0.daysUntilFull = UInt32(clamping: daysUntilFull)
      $0.largestItems = largestItems.map(\.wire)
      $0.disks = disks.map(\.wire)
      $0.meshDown = isMeshDown
      $0.firewallClosed = isFirewallClosed
      $0.dockerCopies = dockerCopies
      $0.failedHelpers = failedHelpers
      $0.unfinishedTakeovers = unfinishedTakeovers
      $0.takeoverRunning = isTakeoverRunning
      $0.dashboardProblem = dashboardProblem
      if let certificateExpiresAt { $0.certificateExpiresAt = certificateExpiresAt.wire }
      $0.unreachablePeers = unreachablePeers.map(\.rawValue)
    }
  }
}

extension ContextRecord {
  init(wire: Warren_V1_ContextRecord) {
    self.init(name: wire.name, serial: wire.serial, expiresAt: Timestamp(wire: wire.expiresAt))
  }

  var wire: Warren_V1_ContextRecord {
    .with {
      $0.name = name
      $0.serial = serial
      $0.expiresAt = expiresAt.wire
    }
  }
}
