import Glibc
import Sockets

/// Tells systemd that the daemon has started; see sd_notify(3). Does nothing outside a unit.
package enum SystemdNotifier {
  /// The unit's status once the node has reached the cluster. `--detach` waits for this status.
  static let inContact = "started"

  /// The value of `NOTIFY_SOCKET`. Reading this property removes the variable from the environment, because runc would
  /// otherwise wait for each container to send a readiness notification.
  private static let address: String? = {
    defer { unsetenv("NOTIFY_SOCKET") }
    return getenv("NOTIFY_SOCKET").map { String(cString: $0) }
  }()

  /// Must be called before any child process is started.
  static func prepare() { _ = address }

  static func ready(_ status: String = inContact) {
    guard let address, let socket = try? Socket(AF_UNIX, .datagram) else { return }
    let bytes =
      address.hasPrefix("@")
      ? UInt16(AF_UNIX).nativeBytes + [0] + address.utf8.dropFirst() : RawAddress(path: address).bytes
    socket.send(Array("READY=1\nSTATUS=\(status)\n".utf8), to: RawAddress(bytes: bytes))
  }

  /// Whether standard error is the journal: systemd.exec(5), `$JOURNAL_STREAM`.
  package static var logsToJournal: Bool {
    var status = stat()
    return fstat(STDERR_FILENO, &status) == 0
      && getenv("JOURNAL_STREAM").map { String(cString: $0) } == "\(status.st_dev):\(status.st_ino)"
  }
}
