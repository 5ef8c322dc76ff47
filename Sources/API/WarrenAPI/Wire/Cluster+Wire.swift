package import ClusterModel
import FoundationEssentials
import SwiftProtobuf
package import WarrenProto

extension Cluster {
  package init(wire: Warren_V1_Cluster) throws(WarrenError) {
    self.init(id: ClusterID(wire.id))
    meta = Meta(wire: wire.meta)
    if wire.hasAuthority { authority = AuthorityRecord(wire: wire.authority) }
    revoked = wire.revoked.map { RevokedCertificate(wire: $0) }
    lastMemberID = wire.lastMemberID
    removedKeys = wire.removedKeys
    founder = wire.founder
    formerManagers = wire.formerManagers.map {
      FormerManager(node: NodeID($0.nodeID), memberID: $0.memberID, raftAddress: $0.raftAddress)
    }
    if wire.hasRestoredAt {
      restoration = Restoration(from: Timestamp(wire: wire.restoredFrom), at: Timestamp(wire: wire.restoredAt))
    }
    featureLevel = FeatureLevel(rawValue: wire.featureLevel)
    // Refuse a cluster that uses newer features. This manager would drop unknown fields when it applied the Raft log.
    if featureLevel > .current {
      throw WarrenError(
        .invalidArgument, "the cluster uses features of a later release; upgrade Warren here")
    }
    lastMigration = wire.lastMigration
    if !wire.range.isEmpty { range = try ClusterRange(wire.range) }
    if !wire.requestedRange.isEmpty { requestedRange = try ClusterRange(wire.requestedRange) }
    verifiesData = wire.verifiesData
    if wire.hasDataRecovery { dataRecovery = DataRecovery(wire: wire.dataRecovery) }
    discardedVolumes = wire.discardedVolumes.mapValues(Timestamp.init(wire:))
    silences = wire.silences.map(AlertSilence.init(wire:))
    contexts = wire.contexts.map(ContextRecord.init(wire:))
    if wire.hasIngress { ingress = IngressSettings(wire: wire.ingress) }
    hostClaims = wire.hostClaims
    if wire.hasPrivateAuthority {
      let authority = wire.privateAuthority
      privateAuthority = PrivateAuthority(
        certificate: authority.certificate, sealedKey: Array(authority.sealedKey), singleLabels: authority.singleLabels)
    }
    if wire.hasDashboard { dashboard = try DashboardSettings(wire: wire.dashboard) }
    rebalancesAutomatically = !wire.noAutomaticRebalance
    if wire.hasDisabledDashboard { disabledDashboard = try DashboardSettings(wire: wire.disabledDashboard) }
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_Cluster {
    var message = Warren_V1_Cluster()
    message.id = id.rawValue
    message.meta = meta.wire
    if let authority { message.authority = authority.wire }
    message.revoked = revoked.map(\.wire)
    message.lastMemberID = lastMemberID
    message.removedKeys = removedKeys
    message.founder = founder
    message.formerManagers = formerManagers.map { former in
      .with {
        $0.nodeID = former.node.rawValue
        $0.memberID = former.memberID
        $0.raftAddress = former.raftAddress
      }
    }
    if let restoration { (message.restoredFrom, message.restoredAt) = (restoration.from.wire, restoration.at.wire) }
    message.featureLevel = featureLevel.rawValue
    message.lastMigration = lastMigration
    message.range = range?.description ?? ""
    message.requestedRange = requestedRange?.description ?? ""
    message.verifiesData = verifiesData
    if let dataRecovery { message.dataRecovery = dataRecovery.wire }
    message.discardedVolumes = discardedVolumes.mapValues(\.wire)
    message.silences = silences.map(\.wire)
    message.contexts = contexts.map(\.wire)
    if let ingress { message.ingress = ingress.wire }
    message.hostClaims = hostClaims
    if let privateAuthority {
      message.privateAuthority.certificate = privateAuthority.certificate
      message.privateAuthority.sealedKey = Data(privateAuthority.sealedKey)
      message.privateAuthority.singleLabels = privateAuthority.singleLabels
    }
    if let dashboard { message.dashboard = dashboard.wire }
    message.noAutomaticRebalance = !rebalancesAutomatically
    if let disabledDashboard { message.disabledDashboard = disabledDashboard.wire }
    message.restore(unknown)
    return message
  }
}
