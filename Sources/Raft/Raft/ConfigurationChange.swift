/// A proposed membership change (`ConfChangeV2` in etcd-io/raft). A change with no steps and the `.auto` transition
/// means "end the current joint configuration".
package struct ConfigurationChange: Hashable, Sendable {
  package struct Step: Hashable, Sendable {
    package enum Kind: UInt8, Sendable {
      case addVoter = 0
      case remove = 1
      /// Does not change the membership. The application can use it to replicate data about the member in `context`.
      case update = 2
      case addLearner = 3
    }

    package var kind: Kind
    package var member: MemberID

    package init(_ kind: Kind, _ member: MemberID) {
      self.kind = kind
      self.member = member
    }
  }

  package enum Transition: UInt8, Sendable {
    /// Applies a single step directly. Several steps go through a joint configuration, which ends automatically.
    case auto = 0
    /// Always goes through a joint configuration, which ends automatically.
    case jointImplicit = 1
    /// Always uses a joint configuration, which lasts until the application proposes to leave it.
    case jointExplicit = 2
  }

  package var steps: [Step]
  package var transition: Transition
  /// Opaque data for the application, such as the new member's address.
  package var context: [UInt8]

  package init(_ steps: [Step] = [], transition: Transition = .auto, context: [UInt8] = []) {
    self.steps = steps
    self.transition = transition
    self.context = context
  }

  /// Whether this change starts a joint configuration that ends automatically. Nil if it starts no joint configuration.
  var jointAutoLeave: Bool? { transition != .auto || steps.count > 1 ? transition != .jointExplicit : nil }

  var leavesJoint: Bool { transition == .auto && steps.isEmpty }
}

/// A change is encoded in an entry's payload as: the transition, the number of steps, each step's kind and member ID (8
/// bytes, little endian), then the context. An empty payload means "end the current joint configuration".
extension ConfigurationChange {
  package var encoded: [UInt8] {
    if self == ConfigurationChange() { return [] }
    var bytes: [UInt8] = [transition.rawValue, UInt8(truncatingIfNeeded: steps.count)]
    for step in steps {
      bytes.append(step.kind.rawValue)
      bytes += step.member.rawValue.littleEndianBytes
    }
    return bytes + context
  }

  /// - Throws: `RaftError.malformed`.
  package init(encoded bytes: [UInt8]) throws(RaftError) {
    self.init()
    if bytes.isEmpty { return }
    guard bytes.count >= 2, let transition = Transition(rawValue: bytes[0]), bytes.count >= 2 + 9 * Int(bytes[1]) else {
      throw .malformed
    }
    self.transition = transition
    for place in 0..<Int(bytes[1]) {
      let start = 2 + 9 * place
      guard let kind = Step.Kind(rawValue: bytes[start]) else { throw .malformed }
      let member = UInt64(littleEndianBytes: bytes[(start + 1)...])
      steps.append(Step(kind, MemberID(rawValue: member)))
    }
    context = Array(bytes[(2 + 9 * steps.count)...])
  }
}
