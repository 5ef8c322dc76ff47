/// The result of checking one of Warren's requirements on a machine.
package struct DoctorCheck: Sendable, Equatable {
  package enum Outcome: String, Sendable { case ok, warning, failure }

  /// A short name, such as `containerd`.
  package var name: String
  package var outcome: Outcome
  package var detail: String
  /// How to fix the problem; empty if the check passed.
  package var fix = ""

  static func ok(_ name: String, _ detail: String) -> Self { .init(name: name, outcome: .ok, detail: detail) }
  static func warning(_ name: String, _ detail: String, fix: String) -> Self {
    .init(name: name, outcome: .warning, detail: detail, fix: fix)
  }
  static func failure(_ name: String, _ detail: String, fix: String) -> Self {
    .init(name: name, outcome: .failure, detail: detail, fix: fix)
  }
}
