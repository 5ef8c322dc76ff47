import SimulationEngine

/// The replicated state machine: the registers, and each session's last answer, so that a retry is applied only once.
package struct Registers: Equatable, Sendable {
  package struct Answer: Equatable, Sendable {
    package var sequence: UInt64
    package var value: UInt64
  }

  package private(set) var values: [UInt64]
  /// The last answer of each session, indexed by its number.
  package private(set) var answers: [Answer]

  package init(keys: Int, sessions: Int) {
    values = Array(repeating: 0, count: keys)
    answers = Array(repeating: Answer(sequence: 0, value: 0), count: sessions)
  }

  /// The result of applying a command.
  package enum Outcome: Equatable, Sendable {
    case done(UInt64)
    /// The session's last command came again. It gets the earlier answer, and is not applied again.
    case repeated(UInt64)
    /// The session has moved on to a later command, so this one is ignored.
    case stale
  }

  package mutating func apply(_ command: Command) -> Outcome {
    let session = Int(command.session)
    let last = answers[session]
    if command.sequence == last.sequence { return .repeated(last.value) }
    if command.sequence < last.sequence { return .stale }
    values[command.key] = Operation.value(after: command.action, on: values[command.key])
    answers[session] = Answer(sequence: command.sequence, value: values[command.key])
    return .done(values[command.key])
  }

  /// A digest of the whole state.
  package var digest: UInt64 {
    var digest = values.reduce(UInt64(1)) { mix64($0, $1) }
    for answer in answers { digest = mix64(mix64(digest, answer.sequence), answer.value) }
    return digest
  }
}

extension Registers {
  /// The snapshot encoding: the two counts, the values, then the answers, as little-endian 64-bit numbers.
  package var bytes: [UInt8] {
    let words = [UInt64(values.count), UInt64(answers.count)] + values + answers.flatMap { [$0.sequence, $0.value] }
    var bytes: [UInt8] = []
    bytes.reserveCapacity(8 * words.count)
    for word in words {
      for shift in stride(from: UInt64(0), to: 64, by: 8) { bytes.append(UInt8(truncatingIfNeeded: word >> shift)) }
    }
    return bytes
  }

  /// Decodes a snapshot; nil if it is malformed.
  package init?(bytes: [UInt8]) {
    let words = stride(from: 0, to: bytes.count / 8 * 8, by: 8).map { (start: Int) -> UInt64 in
      bytes[start..<start + 8].reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }
    guard words.count >= 2, words[0] < 1000, words[1] < 1000, words.count == 2 + Int(words[0]) + 2 * Int(words[1])
    else { return nil }
    let keys = Int(words[0])
    values = Array(words[2..<(2 + keys)])
    answers = stride(from: 2 + keys, to: words.count, by: 2).map { Answer(sequence: words[$0], value: words[$0 + 1]) }
  }
}
