/// Says that a part of a feed could not be read.
struct FailureEvent: Encodable {
  let part: String
  let message: String
}
