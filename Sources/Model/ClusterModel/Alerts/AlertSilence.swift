/// Planned work: new conditions of the subject are not sent meanwhile.
package struct AlertSilence: Hashable, Sendable {
  package var subject: ConditionSubject
  package var until: Timestamp

  package init(_ subject: ConditionSubject, until: Timestamp) {
    self.subject = subject
    self.until = until
  }
}
