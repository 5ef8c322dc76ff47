/// A part of a condition's or a gap's next step that the dashboard offers as a button.
package struct SuggestedAction: Hashable, Sendable {
  package enum Kind: String, Sendable, CaseIterable {
    /// The target of these is a service.
    case logs, tasks, charts, start, restart
    /// The target is a stack.
    case update
    /// Backs up all data, and has no target.
    case backup
  }

  package var kind: Kind
  package var target: String
  /// Whether the next step says nothing else, so that the button can replace the sentence.
  package var isWholeStep: Bool

  package init(_ kind: Kind, _ target: String = "", isWholeStep: Bool = false) {
    self.kind = kind
    self.target = target
    self.isWholeStep = isWholeStep
  }
}
