import ClusterModel
import Foundation
import Listeners

/// The files that are mounted into the ingress proxy. They include private keys, so they must be in memory, under /run.
struct ProxyDirectory {
  /// The outer directory. Only root may enter it, so other users of the host cannot read the files.
  let root: String

  /// The directory that the container mounts. Any user in the container may read it.
  var mounted: String { "\(root)/proxy" }
  var exists: Bool { FileManager.default.fileExists(atPath: root) }

  /// Replaces the configuration file atomically, unless its content is unchanged.
  func write(_ configuration: Data) throws {
    let files = FileManager.default
    let path = "\(mounted)/config/warren.yml"
    if files.contents(atPath: path) == configuration { return }
    for (directory, mode) in [(root, 0o700), (mounted, 0o755), ("\(mounted)/config", 0o755)] {
      try files.createDirectory(atPath: directory, withIntermediateDirectories: true)
      try files.setAttributes([.posixPermissions: mode], ofItemAtPath: directory)
    }
    // Write the temporary file outside the directory that Traefik watches.
    let draft = "\(root)/draft"
    try configuration.write(to: URL(filePath: draft))
    guard chmod(draft, 0o644) == 0, rename(draft, path) == 0 else {
      throw WarrenError(.internalError, "cannot write \(path); \(String(cString: strerror(errno))); see: warren doctor")
    }
  }

  /// Listens on the proxy's Docker API socket. While Warren is down, Traefik keeps its routes and retries.
  func listen() throws -> CInt {
    let listener = try UnixListener(path: "\(mounted)/docker.sock", group: "root")
    chmod(listener.path, 0o666)
    return listener.descriptor
  }

  func remove() { try? FileManager.default.removeItem(atPath: root) }
}
