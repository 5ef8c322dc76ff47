/// Something that is wrong now. Code reads the kind; the texts are only shown.
package struct Condition: Hashable, Sendable, Identifiable {
  package enum Severity: UInt8, Sendable, CaseIterable { case warning = 1, critical }

  /// Equal for as long as it is the same incident, even if the kind changes.
  package var id: String
  /// Such as `crash-loop`. It is text, so that a version can store and show kinds that it does not know.
  package var kind: String
  package var severity: Severity
  package var subject: ConditionSubject
  package var since: Timestamp
  /// It names the subject. Alerts send it, so it never quotes the output of a container or another program.
  package var summary: String
  package var nextStep: String
  /// May quote such output. Only administrators see it, unless `sendsDetail` is set.
  package var detail = ""
  /// The detail has no output of a container, so alerts give it as the reason.
  package var sendsDetail = false
  /// Where the fault is.
  package var nodes: [NodeID] = []
  /// What it affects.
  package var services: [String] = []
  package var stacks: [String] = []
  package var isSilenced = false

  /// - Parameter incident: shared by kinds that are stages of one incident. The default is the kind.
  package init(
    _ kind: String, _ severity: Severity, _ subject: ConditionSubject, incident: String? = nil, since: Timestamp,
    summary: String, nextStep: String
  ) {
    id = "\(subject.kind)/\(subject.name)/\(incident ?? kind)"
    self.kind = kind
    self.severity = severity
    self.subject = subject
    self.since = since
    self.summary = summary
    self.nextStep = nextStep
  }
}
