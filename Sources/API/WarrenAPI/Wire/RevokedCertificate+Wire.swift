import ClusterModel
import WarrenProto

extension RevokedCertificate {
  init(wire: Warren_V1_RevokedCertificate) {
    self.init(serial: wire.serial, subject: wire.subject, expiresAt: Timestamp(wire: wire.expiresAt))
    unknown = UnknownFields(of: wire)
  }

  var wire: Warren_V1_RevokedCertificate {
    .with {
      $0.serial = serial
      $0.subject = subject
      if expiresAt != .epoch { $0.expiresAt = expiresAt.wire }
      $0.restore(unknown)
    }
  }
}
