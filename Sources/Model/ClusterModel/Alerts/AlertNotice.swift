/// The latest message about one condition for one receiver.
package struct AlertNotice: Hashable, Sendable {
  package var condition: Condition
  /// When the condition ended. Set only if the message reports the recovery.
  package var endedAt: Timestamp?
  package var isDelivered = false
  /// How long a flapping condition must stay away before its recovery is sent. Zero if the condition does not flap.
  package var flapHold = Duration.zero
  /// The time at which this notice was last raised: for a new condition, an escalation or a reminder. Nil in notices
  /// stored by Warren 0.3.0.
  package var raisedAt: Timestamp?
  /// The condition has ended only because its subject is gone.
  package var isWithdrawn = false

  package init(_ condition: Condition) { self.condition = condition }
}
