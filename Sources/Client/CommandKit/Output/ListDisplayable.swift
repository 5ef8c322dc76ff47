/// One row of a list that a command prints.
package protocol ListDisplayable: Sendable {
  static var header: [String] { get }
  /// The text for an empty list, such as `No services found`.
  static var emptyText: String { get }
  /// How the table shrinks on a terminal that is too narrow for it.
  static var narrowing: TextTable.Narrowing { get }
  /// One cell per column of `header`.
  var cells: [String] { get }
  /// The value that `-q` prints for this row.
  var identifier: String { get }
}

extension ListDisplayable {
  package static var narrowing: TextTable.Narrowing { TextTable.Narrowing() }
}

extension String {
  /// The string, or `-` if it is empty. An empty cell would shift the columns for scripts that split on white space.
  package var orDash: String { isEmpty ? "-" : self }
}
