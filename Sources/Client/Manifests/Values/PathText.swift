/// Refuses an empty path, which usually comes from a script's unset variable and would mean the working directory.
package enum PathText {
  package static func parse(_ text: String) throws -> String {
    guard !text.isEmpty, !text.contains("\0") else {
      throw ValueError("invalid path; leave the option out for the default")
    }
    return text
  }
}
