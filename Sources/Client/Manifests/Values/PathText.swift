/// Parses a path. Refuses an empty path, which usually comes from an unset variable and would be read as `.`.
package enum PathText {
  package static func parse(_ text: String) throws -> String {
    guard !text.isEmpty, !text.contains("\0") else {
      throw ValueError("a path must not be empty or contain a NUL character")
    }
    return text
  }
}
