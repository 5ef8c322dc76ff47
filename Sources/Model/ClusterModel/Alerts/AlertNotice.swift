/// The latest message about one condition for one receiver.
package struct AlertNotice: Hashable, Sendable {
  package var condition: Condition
  /// Set if the message is the recovery.
  package var endedAt: Timestamp?
  package var isDelivered = false
  /// Of a condition that flaps: how long it must stay away before its recovery is sent. Zero for others.
  package var flapHold = Duration.zero
  /// When it was first due, or last repeated. Nil if Warren 0.3.0 stored it.
  package var raisedAt: Timestamp?
  /// The condition has ended only because its subject is gone.
  package var isWithdrawn = false

  package init(_ condition: Condition) { self.condition = condition }
}
