/// One thing Warren needs of a machine, and whether it is there.
package struct DoctorCheck: Sendable, Equatable {
  package enum Outcome: String, Sendable { case ok, warning, failure }

  /// A word or two: `containerd`.
  package var name: String
  package var outcome: Outcome
  /// What was found.
  package var detail: String
  /// What to do about it; empty when all is well.
  package var fix = ""

  static func ok(_ name: String, _ detail: String) -> Self { .init(name: name, outcome: .ok, detail: detail) }
  static func warning(_ name: String, _ detail: String, fix: String) -> Self {
    .init(name: name, outcome: .warning, detail: detail, fix: fix)
  }
  static func failure(_ name: String, _ detail: String, fix: String) -> Self {
    .init(name: name, outcome: .failure, detail: detail, fix: fix)
  }
}
