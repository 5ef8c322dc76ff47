/// What is wrong with a value given on the command line, for people: what was expected, with an example.
package struct ValueError: Error, Equatable, CustomStringConvertible {
  package let description: String
  package init(_ description: String) { self.description = description }
}
