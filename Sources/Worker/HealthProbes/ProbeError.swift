/// The reason why a probe got no valid response. The description becomes the probe's output.
struct ProbeError: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) { self.description = description }
}
