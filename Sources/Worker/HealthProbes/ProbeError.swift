/// Why a probe got no valid answer, as the text of its outcome.
struct ProbeError: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) { self.description = description }
}
