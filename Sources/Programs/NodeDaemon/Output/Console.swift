/// Prints messages for the user of a daemon or an offline command. Log lines go to the logger instead.
package struct Console: Sendable {
  /// Writes text to standard output as it is.
  let write: @Sendable (String) -> Void
  /// Writes one line to standard error.
  let note: @Sendable (String) -> Void

  package init(write: @escaping @Sendable (String) -> Void, note: @escaping @Sendable (String) -> Void) {
    self.write = write
    self.note = note
  }

  func line(_ text: String) { write(text + "\n") }
}
