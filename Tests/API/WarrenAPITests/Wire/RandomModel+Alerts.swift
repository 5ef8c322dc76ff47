import ClusterModel

extension RandomModel {
  mutating func alertReceiver() -> AlertReceiver {
    var value = AlertReceiver(id: .init(text()), name: text())
    value.meta = meta()
    value.format = pick(AlertReceiver.Format.allCases)
    value.after = duration()
    value.stack = text()
    value.sealedURL = bytes()
    value.redactedURL = text()
    value.notices = list { $0.notice() }
    value.failure = optional { $0.deliveryFailure() }
    value.unknown = unknown()
    return value
  }

  mutating func crashStreak() -> CrashStreak {
    var value = CrashStreak(since: time())
    value.count = count()
    value.lastAt = time()
    value.lastRun = duration()
    value.earlier = list { $0.time() }
    return value
  }

  mutating func nodeFaults() -> NodeFaults {
    var value = NodeFaults()
    value.isDiskLow = bool()
    value.isDiskFull = bool()
    value.daysUntilFull = count()
    value.dashboardProblem = text()
    value.lacksInodes = bool()
    value.largestItems = texts().map { diskItem(named: $0) }
    value.disks = list { $0.diskFault() }
    value.isMeshDown = bool()
    value.failedHelpers = texts()
    value.unfinishedTakeovers = texts()
    value.isTakeoverRunning = bool()
    value.isFirewallClosed = bool()
    value.dockerCopies = texts()
    value.certificateExpiresAt = optional { $0.time() }
    value.unreachablePeers = texts().map { NodeID($0) }
    return value
  }

  private mutating func diskFault() -> DiskFault {
    var value = DiskFault(pick(DiskFault.State.allCases), directory: text())
    value.isOwn = bool()
    value.fileSystem = text()
    value.lacksInodes = bool()
    value.daysUntilFull = count()
    value.ranOutAt = optional { $0.time() }
    value.services = texts()
    value.paths = texts()
    return value
  }

  private mutating func diskItem(named name: String) -> DiskItem {
    var value = DiskItem(pick(DiskItem.Kind.allCases), name: name, id: text())
    value.disk = text()
    value.path = text()
    value.bytes = pick([0, 1, 1 << 40])
    value.files = pick([0, 1, 1 << 33])
    value.isPartial = bool()
    value.isUnused = bool()
    return value
  }

  private mutating func notice() -> AlertNotice {
    var condition = Condition(
      text(), pick(Condition.Severity.allCases), .init(text(), text()), incident: text(), since: time(),
      summary: text(), nextStep: text())
    condition.detail = text()
    condition.nodes = texts().map { NodeID($0) }
    condition.services = texts()
    condition.stacks = texts()
    condition.isSilenced = bool()
    condition.actions = list {
      SuggestedAction($0.pick(SuggestedAction.Kind.allCases), $0.text(), isWholeStep: $0.bool())
    }
    var value = AlertNotice(condition)
    value.endedAt = optional { $0.time() }
    value.isDelivered = bool()
    value.flapHold = duration()
    value.raisedAt = optional { $0.time() }
    value.isWithdrawn = bool()
    return value
  }

  private mutating func deliveryFailure() -> DeliveryFailure {
    var value = DeliveryFailure(since: time())
    value.count = count()
    value.lastAt = time()
    value.retryAt = time()
    value.reason = text()
    return value
  }
}
