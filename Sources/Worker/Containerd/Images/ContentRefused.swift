/// The cause of errors about a download that containerd did not take, for want of room perhaps.
struct ContentRefused: Error, CustomStringConvertible {
  var description: String { "containerd did not take the download" }
}
