import ClusterModel
import Foundation
import VolumeStorage

/// The messages of one copy, as JSON.
///
/// The primary sends `begin`, which is answered with `ready`. For each volume that changed it sends `volume`, `files`
/// and `transfer`, which is answered with `accepted`, and with `done` after rsync. Each `check` is answered with
/// `digests`. `commit` is last. All other messages are answered with `done`.
enum ReplicationMessage: Codable, Sendable {
  case begin(epoch: UInt64, generation: UInt64, dataIDs: Set<String>)
  /// For the token see `SentIndex`. A receiver of Warren 0.3.0 does not know `check`, and leaves `checks` out.
  case ready(token: UInt64?, checks: Bool?)
  case volume(id: String, sizeBytes: Int64)
  case files(list: [ListedFile])
  case transfer(mayChange: Bool)
  /// The ticket is the first frame of the connection for rsync.
  case accepted(rsync: Rsync, ticket: String)
  case check(id: String, request: DigestRequest, isUnchanged: Bool)
  case digests(list: [Data])
  case syncBase(id: String, base: FileTree)
  /// The sizes are by data id, and leave out volumes that have had no data. Nil when the files show no single moment.
  case commit(sizes: [String: Int64]?, identities: [String: String], isFenced: Bool, token: UInt64)
  case done
  /// From the receiver, in place of any answer.
  case failed(code: String, message: String)

  static var unexpected: WarrenError {
    WarrenError(.unimplemented, "the other node sent a message that this one does not expect; upgrade Warren on both")
  }
}
