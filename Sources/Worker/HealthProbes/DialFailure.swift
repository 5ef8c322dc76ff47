import Glibc

/// The reason why a probe could not connect.
struct DialFailure: Error, CustomStringConvertible {
  /// The value of errno.
  let number: CInt
  let description: String

  init(_ number: CInt, _ what: String) {
    self.number = number
    description = "\(what): \(String(cString: strerror(number)))"
  }

  init(_ number: CInt, to server: ServerAddress) {
    self.number = number
    description =
      number == ECONNREFUSED
      ? "connection to \(server) refused" : "no connection to \(server): \(String(cString: strerror(number)))"
  }

  /// Whether the error means that no server is reachable at this address, so the next address is worth trying.
  /// EAFNOSUPPORT occurs on a kernel without IPv6.
  var nextAddressMayAnswer: Bool {
    [ECONNREFUSED, ENETUNREACH, EHOSTUNREACH, EADDRNOTAVAIL, EAFNOSUPPORT].contains(number)
  }
}
