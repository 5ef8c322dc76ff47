import SimulationEngine

/// One call of a client on one register, as the client saw it.
package struct Operation: Sendable, Equatable {
  package enum Action: Sendable, Equatable {
    case put(UInt64)
    /// Adds a unique mark to the register (`Operation.adding`), so that a duplicated or lost add shows in every read
    /// until the next put.
    case add(UInt64)
    case get
  }

  package var client: Int
  package var key: Int
  package var action: Action
  /// The time of the call, on a logical clock that gives no two events the same time.
  package var invoked: Int
  /// The time of the answer. If nil, the outcome is unknown: the operation took effect any time after the call, or
  /// never.
  package var returned: Int?
  /// The answer: the register's value right after the operation.
  package var result: UInt64?

  package init(client: Int, key: Int, action: Action, invoked: Int, returned: Int? = nil, result: UInt64? = nil) {
    self.client = client
    self.key = key
    self.action = action
    self.invoked = invoked
    self.returned = returned
    self.result = result
  }

  /// Returns a register's value after `action`.
  package static func value(after action: Action, on value: UInt64) -> UInt64 {
    switch action {
    case .put(let new): new
    case .add(let mark): adding(mark, to: value)
    case .get: value
    }
  }

  /// Adds a hashed mark. Different sets of marks practically never have the same sum, and addition commutes, so the
  /// checker need not try every order of unanswered calls.
  package static func adding(_ mark: UInt64, to value: UInt64) -> UInt64 { value &+ mix64(mark) }
}

extension Operation: CustomStringConvertible {
  package var description: String {
    let end = returned.map { "\($0)" } ?? "?"
    let answer = result.map { " -> \($0)" } ?? ""
    return "[\(invoked), \(end)] client \(client) key \(key) \(action)\(answer)"
  }
}
