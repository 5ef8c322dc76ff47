/// Marks an error as containerd's refusal to store a download, for example because the disk is full.
struct ContentRefused: Error, CustomStringConvertible {
  var description: String { "containerd did not take the download" }
}
