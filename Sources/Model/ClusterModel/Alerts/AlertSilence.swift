/// A maintenance window. Alerts for new conditions of `subject` are held back until the window ends.
package struct AlertSilence: Hashable, Sendable {
  package var subject: ConditionSubject
  package var until: Timestamp

  package init(_ subject: ConditionSubject, until: Timestamp) {
    self.subject = subject
    self.until = until
  }
}
