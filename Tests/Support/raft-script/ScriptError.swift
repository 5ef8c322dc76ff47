/// The reason why a directive failed, worded for the script's author.
package struct ScriptError: Error, Equatable, CustomStringConvertible {
  package var description: String

  package init(_ description: String) {
    self.description = description
  }
}
