import Glibc
import NIOCore

extension IOError {
  /// Whether the other side was not heard of, in contrast to one that closed the connection.
  var isSilence: Bool { [ETIMEDOUT, EHOSTUNREACH, ENETUNREACH, EHOSTDOWN, ENETDOWN].contains(errnoCode) }
}
