import Raft

/// The header around a command in the log. It identifies the proposal, so that `SessionTable` can detect duplicates.
///
/// The encoding is a two-byte marker that no protobuf message starts with, three 8-byte numbers, and then the command.
/// Commands written by versions that did not replicate the log have no envelope.
struct ProposalEnvelope: Sendable, Equatable {
  var session: UInt64
  var sequence: UInt64
  /// The session's lowest pending sequence number. Proposals with lower numbers are finished and never applied again.
  var floor: UInt64
  var command: [UInt8]

  private static let mark: [UInt8] = [0, 1]
  static let overhead = mark.count + 24

  var bytes: [UInt8] {
    Self.mark + session.littleEndianBytes + sequence.littleEndianBytes + floor.littleEndianBytes + command
  }
}

extension ProposalEnvelope {
  /// Decodes an envelope; nil for a command that has none.
  init?(_ data: [UInt8]) {
    guard data.starts(with: Self.mark) else { return nil }
    var numbers = NumberReader(data[Self.mark.count...])
    guard let session = numbers.next(), let sequence = numbers.next(), let floor = numbers.next() else { return nil }
    self.init(session: session, sequence: sequence, floor: floor, command: Array(numbers.rest))
  }
}

extension Entry {
  /// The entry's envelope. It wraps a command's data, or is stored in the context of a membership change.
  var envelope: ProposalEnvelope? {
    kind == .command
      ? ProposalEnvelope(data) : (try? ConfigurationChange(encoded: data)).flatMap { ProposalEnvelope($0.context) }
  }
}
