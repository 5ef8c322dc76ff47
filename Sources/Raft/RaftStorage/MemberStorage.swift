package import ClusterModel
package import Raft

/// The `LogStorage` that a manager runs on. It adds the log's identity and location, and throws `WarrenError`s.
///
/// Every call blocks and may sync the disk. `.resourceExhausted` means that the disk is full and nothing was written,
/// and `.dataLoss` that stored data is corrupt. After any other error from a write, the process must exit.
package protocol MemberStorage: LogStorage, Sendable where Failure == WarrenError {
  var identity: LogIdentity { get }
  var location: LogLocation { get }
}
