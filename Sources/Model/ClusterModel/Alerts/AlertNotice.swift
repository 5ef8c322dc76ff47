/// The latest message about one condition for one receiver.
package struct AlertNotice: Hashable, Sendable {
  package var condition: Condition
  /// When the condition ended. Set only if the message reports the recovery.
  package var endedAt: Timestamp?
  package var isDelivered = false
  /// How long a flapping condition must remain absent before its recovery is reported. Zero if it is not flapping.
  package var flapHold = Duration.zero
  /// The time at which this notice was last raised: for a new condition, an escalation or a reminder. Nil in notices
  /// stored by Warren 0.3.0.
  package var raisedAt: Timestamp?
  /// Whether the condition ended only because its subject no longer exists.
  package var isWithdrawn = false

  package init(_ condition: Condition) { self.condition = condition }
}
