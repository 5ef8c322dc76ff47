import RaftSimulator

/// The clients' calls and their answers in one round, in the order in which the calls began. The oracle judges these.
struct History: Codable, Sendable {
  /// How a service is read as a register: by its marks (a label to which each change appends a unique mark), or by its
  /// number of replicas plus one. No marks, or 0, means that the service does not exist.
  enum Register: String, Codable, Sendable { case marks, replicas }

  enum Action: Codable, Sendable, Equatable {
    /// Adds a mark. The first mark creates the service.
    case add(UInt64)
    /// Creates or scales the service, or deletes it with 0.
    case set(UInt64)
    case read
  }

  struct Call: Codable, Sendable {
    var client: Int
    /// The managers that were asked, in order, with the same request id.
    var managers: [String]
    var service: String
    var register: Register
    var action: Action
    /// `invoked` and `returned` are unique positions on one logical clock.
    var invoked: Int
    var returned: Int?
    /// The register's value, as a read returned it.
    var seen: [UInt64]?
    /// `began` and `ended` are in milliseconds since 1970.
    var began: Int64
    var ended: Int64?
    /// Why there was no answer.
    var error: String?
  }

  /// A task that should run and does, according to the store once the cluster has settled.
  struct Placement: Codable, Sendable, Hashable, Comparable {
    var node: String
    var container: String

    static func < (left: Placement, right: Placement) -> Bool {
      (left.node, left.container) < (right.node, right.container)
    }
  }

  var calls: [Call] = []
  /// Answers that no fault explains.
  var unexpected: [String] = []
  /// Milliseconds from the end of the last fault until the cluster settled; nil if it did not settle in time.
  var settledAfter: Int?
  /// What had not settled when the time ran out.
  var missing = ""
  var placements: [Placement] = []
  /// The services at the end, as each manager lists them.
  var services: [String: [String]] = [:]

  /// The calls as input for the linearizability checker, with one key for each service.
  var operations: [Operation] {
    var keys: [String: Int] = [:]
    return calls.map { call in
      let key = keys[call.service] ?? keys.count
      keys[call.service] = key
      let action: Operation.Action =
        switch call.action {
        case .add(let mark): .add(mark)
        case .set(let value): .put(value)
        case .read: .get
        }
      let result = call.seen.map { seen in
        switch call.register {
        case .marks: seen.reduce(0) { Operation.adding($1, to: $0) }
        case .replicas: seen.first ?? 0
        }
      }
      return Operation(
        client: call.client, key: key, action: action, invoked: call.invoked, returned: call.returned, result: result)
    }
  }
}
