package import ClusterModel
import ClusterSecurity
package import ClusterStore
import ManagerCore
import SwiftProtobuf
import WarrenAPI
import WarrenProto

package struct BackupCredentials: Sendable {
  /// The credentials for both the cluster-state repository and the volume repository. They never leave the managers.
  package let owner: BackupAccess
  /// The credentials that are sent to nodes. They open only the volume repository.
  package private(set) var node: BackupAccess

  package init(owner: BackupAccess, nodePassword: String) {
    self.owner = owner
    node = owner
    node.password = nodePassword
  }
}

extension SecretSealer {
  package func seal(_ credentials: BackupCredentials, in view: StoreView) throws -> [UInt8] {
    let message = Warren_V1_BackupCredentials.with {
      $0.owner = credentials.owner.wire
      $0.nodePassword = credentials.node.password
    }
    return try keys().shared(in: view).seal(try message.serializedBytes(), for: .backupCredentials)
  }

  package func access(to destination: BackupDestination) throws -> BackupCredentials {
    let bytes = try keys().open(destination.sealedCredentials, for: .backupCredentials)
    let message = try Warren_V1_BackupCredentials(serializedBytes: bytes)
    return BackupCredentials(owner: BackupAccess(wire: message.owner), nodePassword: message.nodePassword)
  }
}
