package import ClusterModel

/// A label that is bound to an encrypted value. Decryption fails unless it is given the same label.
package struct SealingPurpose: Hashable, Sendable {
  let text: String

  package static func authorityKey(of cluster: ClusterID) -> SealingPurpose {
    SealingPurpose(text: "warren authority key \(cluster)")
  }
  package static let nodeKey = SealingPurpose(text: "warren node key")
  package static let acmeAccountKey = SealingPurpose(text: "warren acme account key")
  package static let certificateKey = SealingPurpose(text: "warren certificate key")
  package static let privateAuthorityKey = SealingPurpose(text: "warren private authority key")
  package static let dashboardKeys = SealingPurpose(text: "warren dashboard keys")
  package static let invitation = SealingPurpose(text: "warren invitation")
  package static let browserContext = SealingPurpose(text: "warren browser context")
  package static let backupCredentials = SealingPurpose(text: "warren backup credentials")
  package static let ingressRecord = SealingPurpose(text: "warren ingress record")
  package static let backupPlan = SealingPurpose(text: "warren backup plan")
  package static let standbyKey = SealingPurpose(text: "warren standby key")
  package static let standbyPlan = SealingPurpose(text: "warren standby plan")
  package static func projectFiles(of stack: String) -> SealingPurpose { SealingPurpose(text: "warren files \(stack)") }
  package static func alertURL(_ id: AlertReceiver.ID) -> SealingPurpose { SealingPurpose(text: "warren alert \(id)") }
  /// The label for encrypting the options of any volume. It omits the volume's name, because a global service's volumes
  /// all get a copy of the same encrypted options.
  package static let volumeOptions = SealingPurpose(text: "warren volume options")
  package static func secret(_ id: SecretValue.ID) -> SealingPurpose { SealingPurpose(text: "warren secret \(id)") }
}
