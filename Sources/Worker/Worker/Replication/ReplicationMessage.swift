import ClusterModel
import Foundation
import VolumeStorage

/// The control messages of one transfer from a primary to its standby. They are encoded as JSON.
///
/// The primary sends `begin`, which is answered with `ready`. For each changed volume it sends `volume`, `files` and
/// `transfer`. `transfer` is answered with `accepted`, and after rsync with `done`. Each `check` is answered with
/// `digests`. `commit` is last. All other messages are answered with `done`.
enum ReplicationMessage: Codable, Sendable {
  case begin(epoch: UInt64, generation: UInt64, dataIDs: Set<String>)
  /// The token identifies the receiver's last transfer (see `SentIndex`). `checks` says that the receiver answers
  /// `check`; the sender refuses a receiver that does not. `isUrgent` says that the data has no ready standby.
  case ready(token: UInt64?, checks: Bool?, isUrgent: Bool?)
  case volume(id: String, sizeBytes: Int64)
  case files(list: [ListedFile])
  /// If both ends set `blocks`, a `BlockTransfer` runs on the file connection before rsync. An outdated worker of
  /// 0.4.0, which keeps its standbys, omits `blocks`.
  case transfer(mayChange: Bool, blocks: Bool?)
  /// The sender must send `ticket` as the first frame on the connection that it opens for rsync.
  case accepted(rsync: Rsync, ticket: String, blocks: Bool?)
  case check(id: String, request: DigestRequest, isUnchanged: Bool)
  case digests(list: [Data])
  case syncBase(id: String, base: FileTree)
  /// `sizes` is keyed by data id, and omits volumes that have never had data. It is nil after a live pass, whose files
  /// are not from one point in time. `writers` is their worst state during the transfer; 0.8.0 omits it.
  case commit(
    sizes: [String: Int64]?, identities: [String: String], isFenced: Bool, token: UInt64, writers: WriterHealth?)
  case done
  /// The answer to `begin` while a standby server has the tree. The tail is nil until that server has streamed. Only a
  /// last transfer goes on: with `carry` and `finish` if the tail is the primary's own, and otherwise with
  /// `copyAnyway`, which is answered with `ready`.
  case streams(StandbyTail?)
  case carry([DataFile])
  case finish(isFenced: Bool)
  case copyAnyway
  /// On a connection of its own, the node of a standby server repeats `standby`, which is answered with `primary`.
  case standby(StandbyReport)
  case primary(PrimaryReport)
  /// Sent by the receiver in place of any answer.
  case failed(code: String, message: String)

  static var unexpected: WarrenError {
    WarrenError(.unimplemented, "the other node sent a message that this one does not expect; upgrade Warren on both")
  }
}
