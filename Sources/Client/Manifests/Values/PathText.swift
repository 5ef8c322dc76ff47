/// Refuses an empty path, which usually comes from a script's unset variable and would mean the working directory.
package enum PathText {
  package static func parse(_ text: String) throws -> String {
    guard !text.isEmpty, !text.contains("\0") else {
      throw ValueError("a path must not be empty or contain a NUL character")
    }
    return text
  }
}
