import Glibc
import NIOCore

extension IOError {
  /// Whether the peer timed out or was unreachable, as opposed to closing the connection.
  var isSilence: Bool { [ETIMEDOUT, EHOSTUNREACH, ENETUNREACH, EHOSTDOWN, ENETDOWN].contains(errnoCode) }
}
