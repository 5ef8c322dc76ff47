/// Reports the progress of an action. `succeeded` is set only in the last event.
struct OutcomeEvent: Encodable, Sendable {
  var text: String
  var succeeded: Bool?
}
