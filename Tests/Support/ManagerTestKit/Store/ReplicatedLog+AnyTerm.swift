import Consensus
import Raft

extension ReplicatedLog {
  func propose(_ command: [UInt8]) async throws -> LogIndex { try await propose(command, in: nil) }
}
