/// Something that is wrong in the cluster now. Code must branch on `kind`; the text fields are only for display.
package struct Condition: Hashable, Sendable, Identifiable {
  package enum Severity: UInt8, Sendable, CaseIterable { case warning = 1, critical }

  /// The incident's id. It stays the same for the whole incident, even if `kind` changes.
  package var id: String
  /// The kind of condition, such as `crash-loop`. A string and not an enum, so that an older version can store and show
  /// newer kinds.
  package var kind: String
  package var severity: Severity
  package var subject: ConditionSubject
  package var since: Timestamp
  /// A description that names the subject. It is sent in alerts, so it must never quote the output of a container or
  /// another program.
  package var summary: String
  package var nextStep: String
  package var actions: [SuggestedAction]
  /// Further details, which may quote a program's output.
  package var detail = ""
  /// Whether `detail` may quote the value of a variable, so that only an administrator's own client gets it.
  package var isDetailSecret = false
  /// Whether alerts include `detail` as the reason. Set only if `detail` contains no container output.
  package var sendsDetail = false
  /// The nodes that have the fault.
  package var nodes: [NodeID] = []
  /// The services that the condition affects.
  package var services: [String] = []
  package var stacks: [String] = []
  package var isSilenced = false
  /// Whether another condition names the cause of this one, and stands for it. Such a condition is neither listed nor
  /// sent.
  package var isExplained = false

  /// - Parameter incident: a name that keeps `id` stable when a problem's `kind` changes. Defaults to `kind`.
  package init(
    _ kind: String, _ severity: Severity, _ subject: ConditionSubject, incident: String? = nil, since: Timestamp,
    summary: String, nextStep: String, actions: [SuggestedAction] = []
  ) {
    id = "\(subject.kind)/\(subject.name)/\(incident ?? kind)"
    self.kind = kind
    self.severity = severity
    self.subject = subject
    self.since = since
    self.summary = summary
    self.nextStep = nextStep
    self.actions = actions
  }
}
