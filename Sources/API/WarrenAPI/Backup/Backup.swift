package import ClusterModel
package import ClusterSecurity
import Crypto
import FoundationEssentials
import SwiftProtobuf
package import WarrenProto

/// A cluster's state and its sealing keys, which together are enough to restore the cluster on empty machines.
///
/// The file holds, in order: `warren-backup 1` and a newline; the header's length (4 bytes, big endian); the header
/// (`warren.v1.BackupHeader`); the state (`warren.v1.StoreSnapshot`); and the SHA-256 of all these.
package struct Backup: Sendable {
  static let magic = Array("warren-backup 1\n".utf8)
  static let digestSize = 32

  package var header: Warren_V1_BackupHeader
  package var state: [UInt8]

  package init(header: Warren_V1_BackupHeader, state: [UInt8]) {
    self.header = header
    self.state = state
  }

  package var cluster: ClusterID { ClusterID(header.clusterID) }
  package var madeAt: Timestamp { Timestamp(wire: header.madeAt) }

  /// The keys that decrypt the secrets and other encrypted values in the backup.
  /// - Throws: `dataLoss` if the backup has no readable keys.
  package func sealingKeys() throws(WarrenError) -> SealingKeyring {
    do { return try SealingKeyring(text: header.sealingKeys) } catch {
      throw WarrenError(.dataLoss, "the backup has no sealing keys that can be read; take another backup")
    }
  }

  /// Passes the file's bytes to `body` in pieces.
  package func write(pieces size: Int = 256 << 10, _ body: ([UInt8]) async throws -> Void) async throws {
    let header: [UInt8] = try header.serializedBytes()
    let length = (0..<4).reversed().map { UInt8(truncatingIfNeeded: header.count >> (8 * $0)) }
    var digest = SHA256()
    let head = Self.magic + length + header
    digest.update(data: head)
    try await body(head)
    for start in stride(from: 0, to: state.count, by: size) {
      let piece = Array(state[start..<min(start + size, state.count)])
      digest.update(data: piece)
      try await body(piece)
    }
    try await body(Array(digest.finalize()))
  }
}
