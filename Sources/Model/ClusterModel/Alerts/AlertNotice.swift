/// The latest message about one condition for one receiver.
package struct AlertNotice: Hashable, Sendable {
  package var condition: Condition
  /// When the condition ended. Set only if the message reports the recovery.
  package var endedAt: Timestamp?
  package var isDelivered = false
  /// How long a flapping condition must remain absent before its recovery is reported. Zero if it is not flapping.
  package var flapHold = Duration.zero
  /// When this alert was last triggered: by a new condition, a rise in severity or a reminder. Nil in notices stored by
  /// Warren 0.3.0.
  package var raisedAt: Timestamp?
  /// Whether the alert ended because the affected object was deleted, and not because the object recovered.
  package var isWithdrawn = false

  package init(_ condition: Condition) { self.condition = condition }
}
