@testable import Raft

/// A single member whose peers the test plays. Its writes and applies complete at once.
struct LoneNode {
  var node: RawNode
  /// The messages that it has sent to other members.
  var sent: [Message] = []
  var applied: [Entry] = []
  var readStates: [ReadState] = []

  /// - Parameter terms: the terms of its log's entries, from index 1 on.
  init(
    id: MemberID = 1, voters: MemberSet = [1, 2, 3], learners: MemberSet = [], terms: [Term] = [],
    hardState: HardState? = nil,
    _ change: (inout RaftOptions) -> Void = { _ in }
  ) throws {
    var options = RaftOptions(id: id, electionTicks: 10, heartbeatTicks: 1)
    options.asyncStorageWrites = false
    options.checkQuorum = false
    options.preVote = false
    change(&options)
    let entries = terms.enumerated().map { Entry(term: $0.element, index: LogIndex($0.offset + 1)) }
    node = try RawNode(
      options: options, hardState: hardState ?? HardState(term: terms.last ?? 0),
      configuration: ConfigurationState(voters: voters, learners: learners), stable: StableLog(entries: entries),
      random: FixedRandom())
  }

  /// Processes `Ready`s until there are none left.
  mutating func rest() {
    while node.hasReady {
      let ready = node.ready()
      node.changeStableLog { stable in
        if let snapshot = ready.snapshot { stable.restore(snapshot) }
        stable.append(ready.entries)
      }
      for entry in ready.committedEntries where entry.kind != .command {
        if let change = try? ConfigurationChange(encoded: entry.data) { _ = try? node.apply(change) }
      }
      applied += ready.committedEntries
      readStates += ready.readStates
      sent += (ready.messages + ready.messagesAfterAppend).filter { $0.to != node.id }
      node.advance(ready)
    }
  }

  /// Delivers a message to the member, and returns the messages that it has sent since the last call.
  @discardableResult
  mutating func hear(_ message: Message) throws -> [Message] {
    var message = message
    message.to = node.id
    try node.step(message)
    return answers()
  }

  /// Processes all `Ready`s, and returns the messages sent since the last call.
  mutating func answers() -> [Message] {
    rest()
    defer { sent = [] }
    return sent
  }

  /// Makes the member the leader of the next term, by granting its vote requests.
  mutating func lead() throws {
    node.campaign()
    var asked = answers()
    while !node.isLeader, !asked.isEmpty {
      let request = asked.removeFirst()
      let answer: Message.Kind = request.kind == .preVote ? .preVoteResponse : .voteResponse
      asked += try hear(Message(answer, from: request.to, term: request.term))
    }
    sent = []
  }

  var terms: [Term] {
    let log = node.log
    return (log.slice(log.firstIndex..<(log.lastIndex + 1)) ?? []).map(\.term)
  }
}

/// A constant generator, which makes elections start after exactly the minimum election timeout.
struct FixedRandom: RandomNumberGenerator {
  // Not 0: drawing from a range can reject 0, and would then loop forever.
  mutating func next() -> UInt64 { 1 }
}
