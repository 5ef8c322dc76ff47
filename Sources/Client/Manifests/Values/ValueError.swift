/// An invalid value on the command line. The description says what was expected, with an example.
package struct ValueError: Error, Equatable, CustomStringConvertible {
  package let description: String
  package init(_ description: String) { self.description = description }
}
