import CLinux
import ClusterModel
import Foundation
import HostNetwork
import Listeners

/// The listening socket of the Docker API, which is bind-mounted into containers.
///
/// A bind mount refers to an inode, so containers would not see a new socket at the same path. A sleeping process
/// therefore holds the socket open while no daemon runs, and connections wait in the backlog. The next daemon takes the
/// socket from that process with pidfd_getfd(2).
package struct KeptSocket: Sendable {
  package let directory: String

  package var path: String { "\(directory)/docker.sock" }
  private var pidFile: String { "\(directory)/pid" }
  private var holderPID: pid_t? {
    (try? String(contentsOfFile: pidFile, encoding: .utf8)).flatMap { pid_t($0.dropLast()) }
  }

  package init(directory: String) { self.directory = directory }

  /// Takes the socket from the process that holds it; nil if there is no such process.
  package func adopt() -> CInt? { holder()?.descriptor }

  package func create() async throws -> CInt {
    remove()
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    // Any user in a container may connect to the socket. On the host, this mode on the directory admits only root.
    guard chmod(directory, 0o700) == 0 else {
      throw WarrenError(.internalError, "cannot protect \(directory); check its file system")
    }
    let listener = try UnixListener(path: path, group: "root")
    do {
      chmod(path, 0o666)
      try await keep(listener.descriptor)
    } catch {
      close(listener.descriptor)
      throw error
    }
    return listener.descriptor
  }

  /// Starts a process that holds the socket open, unless one does already.
  package func keep(_ descriptor: CInt) async throws {
    let target = { try? FileManager.default.destinationOfSymbolicLink(atPath: $0) }
    if let pid = holderPID, target("/proc/\(pid)/fd/0") == target("/proc/self/fd/\(descriptor)") { return }
    unlink(pidFile)
    try await Tool.detach("/bin/sh", ["-c", #"echo $$ >"$0"; exec sleep infinity"#, pidFile], input: descriptor)
    try await awaitHolder()
  }

  package func remove() {
    if let (pid, descriptor) = holder() {
      close(descriptor)
      kill(pid, SIGKILL)
    }
    try? FileManager.default.removeItem(atPath: directory)
  }

  /// Waits up to about 30 s for the holder's pid file, without which the socket cannot be adopted or removed. The file
  /// is polled, because the detached shell is not a child of this process and has no pipe to it.
  private func awaitHolder() async throws {
    for _ in 0..<3000 {
      if FileManager.default.contents(atPath: pidFile)?.last == UInt8(ascii: "\n") { return }
      try await Task.sleep(for: .milliseconds(10))
    }
    throw WarrenError(.internalError, "the process that holds \(path) did not start; check that /bin/sh works")
  }

  /// Returns the pid of the process that holds the socket open, and a duplicate of its descriptor. The pid may have
  /// been reused, so this checks the socket's address.
  private func holder() -> (pid: pid_t, descriptor: CInt)? {
    guard let pid = holderPID, case let descriptor = clinux_take_descriptor(pid, STDIN_FILENO), descriptor >= 0
    else { return nil }
    var address = sockaddr_un()
    var length = socklen_t(MemoryLayout<sockaddr_un>.size)
    _ = withUnsafeMutablePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { getsockname(descriptor, $0, &length) }
    }
    if withUnsafeBytes(of: address.sun_path, { $0.prefix { $0 != 0 }.elementsEqual(path.utf8) }),
      access(path, F_OK) == 0
    {
      return (pid, descriptor)
    }
    close(descriptor)
    return nil
  }
}
