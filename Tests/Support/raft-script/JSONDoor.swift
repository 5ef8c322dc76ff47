/// The JSON-lines interface for conformance tests (`raft-script --json`): it answers each directive with the state of
/// all nodes.
package struct JSONDoor: Sendable {
  package private(set) var session = Session()

  package init() {}

  package mutating func answer(_ line: String) -> JSONValue {
    let outcome: Session.Outcome
    do {
      outcome = session.perform(try Directive(json: try JSONReader.read(line)))
    } catch {
      outcome = Session.Outcome(error: "\(error)")
    }
    var members: [String: JSONValue] = ["nodes": session.nodes, "error": outcome.error.map(JSONValue.string) ?? .null]
    members["expect"] = outcome.result
    return .object(members)
  }
}
