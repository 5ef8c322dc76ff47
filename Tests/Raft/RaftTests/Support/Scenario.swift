import Testing

@testable import Raft
@testable import raft_script

/// A cluster that a test drives with script lines, and then inspects.
struct Scenario {
  private(set) var session = Session()

  /// Runs the lines, and fails the test if one of them returns an error.
  init(_ lines: String..., sourceLocation: SourceLocation = #_sourceLocation) throws {
    for line in lines { try run(line, sourceLocation: sourceLocation) }
  }

  mutating func run(_ lines: String..., sourceLocation: SourceLocation = #_sourceLocation) throws {
    for line in lines {
      let outcome = session.perform(try Directive(line: line))
      try #require(outcome.error == nil, "\(line): \(outcome.error ?? "")", sourceLocation: sourceLocation)
    }
  }

  /// Runs a line and returns its error, if any.
  mutating func refusal(_ line: String) throws -> String? { session.perform(try Directive(line: line)).error }

  subscript(_ id: MemberID) -> RawNode {
    get { session.cluster.members[Int(id.rawValue) - 1].node }
    set { session.cluster.change(id) { $0.node = newValue } }
  }

  func member(_ id: MemberID) -> ScriptMember { session.cluster.members[Int(id.rawValue) - 1] }

  var nodes: [RawNode] { session.cluster.members.map(\.node) }
  var leaders: [MemberID] { nodes.filter(\.isLeader).map(\.id) }
  var messages: [Message] { session.cluster.messages }
  func messages(_ kind: Message.Kind) -> [Message] { messages.filter { $0.kind == kind } }

  /// Returns the commands that a node has applied, concatenated.
  func applied(_ id: MemberID) -> String { String(decoding: member(id).machine.data, as: UTF8.self) }

  /// The trace of the last line.
  var trace: [String] { session.cluster.trace }

  /// A cluster of three with a leader.
  static func led(_ options: String = "") throws -> Scenario {
    try Scenario("add-nodes 3 voters=(1,2,3) index=10 \(options)", "campaign 1", "stabilize")
  }
}

extension Cluster {
  fileprivate mutating func change(_ id: MemberID, _ body: (inout ScriptMember) -> Void) {
    try? change(id) { (member) throws(RaftError) in body(&member) }
  }
}
