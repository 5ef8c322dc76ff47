/// Formats the examples in a command's help, after an optional note.
package func example(_ lines: String..., note: String? = nil) -> String {
  (note.map { "\($0)\n\n" } ?? "") + "Example:" + lines.map { "\n  \($0)" }.joined()
}
