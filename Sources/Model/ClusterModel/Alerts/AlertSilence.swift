/// A maintenance window: new conditions of the subject are not sent until it ends.
package struct AlertSilence: Hashable, Sendable {
  package var subject: ConditionSubject
  package var until: Timestamp

  package init(_ subject: ConditionSubject, until: Timestamp) {
    self.subject = subject
    self.until = until
  }
}
