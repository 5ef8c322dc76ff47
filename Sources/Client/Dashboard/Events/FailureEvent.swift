/// Tells the browser that one kind of data (`part`) could not be read from the cluster.
struct FailureEvent: Encodable {
  let part: String
  let message: String
}
