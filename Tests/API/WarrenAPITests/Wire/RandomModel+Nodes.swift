import ClusterModel

extension RandomModel {
  mutating func cluster() -> Cluster {
    var value = Cluster(id: ClusterID(text()))
    value.meta = meta()
    if bool() {
      value.authority = AuthorityRecord(
        roots: pick([[], [[1]], [[1, 2], []]]), links: pick([[], [[3]]]), sealedKey: pick([[], [0, 255]]))
      value.authority?.unknown = unknown()
    }
    value.revoked = (0..<int(0...2)).map { _ in
      var revoked = RevokedCertificate(serial: text(), subject: text(), expiresAt: time())
      revoked.unknown = unknown()
      return revoked
    }
    value.lastMemberID = uint64()
    value.lastMigration = UInt32(int(0...9))
    value.featureLevel = pick([FeatureLevel(rawValue: 0), .current])
    value.removedKeys = texts()
    value.founder = uint64()
    value.formerManagers = list { .init(node: NodeID($0.text()), memberID: $0.uint64(), raftAddress: $0.text()) }
    value.restoration = optional { .init(from: $0.time(), at: $0.time()) }
    value.range = optional { $0.range() }
    value.requestedRange = optional { $0.range() }
    value.verifiesData = bool()
    if bool() { value.dataRecovery = dataRecovery() }
    value.discardedVolumes = [text(): time()]
    value.silences = list { AlertSilence(.init($0.text(), $0.text()), until: $0.time()) }
    value.ingress = optional { $0.ingressSettings() }
    value.hostClaims = uint64()
    value.dashboard = optional { $0.dashboardSettings() }
    value.rebalancesAutomatically = bool()
    value.disabledDashboard = optional { $0.dashboardSettings() }
    value.privateAuthority = optional {
      PrivateAuthority(certificate: $0.text(), sealedKey: Array($0.text().utf8), singleLabels: $0.texts())
    }
    value.contexts = list { ContextRecord(name: $0.text(), serial: $0.text(), expiresAt: $0.time()) }
    value.unknown = unknown()
    return value
  }

  mutating func node() -> ClusterNode {
    var description = NodeDescription(
      hostname: text(), os: text(), architecture: text(), resources: resources(), runtimeVersion: text(),
      warrenVersion: text(), kernel: text())
    description.featureLevel = pick([FeatureLevel(rawValue: 0), .current])
    description.underlay = optional { $0.underlay() }
    description.floatingAddress = optional { $0.addressStatus() }
    description.dataDirectory = text()
    description.devices = optional { $0.devices() }
    description.bootID = text()
    description.outage = optional { $0.duration() }
    description.startedAt = optional { $0.time() }
    description.absentSince = optional { $0.time() }
    description.ownPorts = list { model in
      var own = OwnPort(model.pick(OwnPort.Use.allCases), port: model.port(), secondPort: model.port())
      own.isYielded = model.bool()
      return own
    }
    description.unknown = unknown()
    var value = ClusterNode(
      id: NodeID(text()), roles: pick([[], [.worker], [.manager], [.manager, .worker]]), description: description)
    value.meta = meta()
    value.labels = labels()
    value.availability = pick([.active, .drain])
    value.drainDeadline = pick([nil, time()])
    value.state = pick([.ready, .down])
    value.message = text()
    value.apiAddress = text()
    value.runtimeProblem = text()
    value.keys = texts()
    value.downAt = pick([nil, time()])
    value.returnedAt = pick([nil, time()])
    value.flaps = pick([0, 3])
    value.keysSince = pick([nil, time()])
    value.drainedByAdministrator = pick([false, true])
    value.orderedRestart = optional { OrderedRestart($0.pick([.roleChange, .upgrade, .reboot]), deadline: $0.time()) }
    value.memberID = uint64()
    value.raftAddress = text()
    value.diskPressure = text()
    value.faults = optional { $0.nodeFaults() }
    value.authority = text()
    value.leaving = bool()
    value.forced = bool()
    value.blocks = list { $0.subnet() }
    value.missingPaths = Set(labels().keys)
    value.imageSupport = labels().mapValues(\.isEmpty)
    value.followers = list { $0.follower() }
    value.relayLane = optional { $0.int(ClusterRange.laneNumbers) }
    value.unknown = unknown()
    return value
  }
}
