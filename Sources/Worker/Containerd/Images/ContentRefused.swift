/// The cause of an error when containerd refused to store a download, for example on a full disk.
struct ContentRefused: Error, CustomStringConvertible {
  var description: String { "containerd did not take the download" }
}
