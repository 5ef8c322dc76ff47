import Glibc

/// Why there is no connection.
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

  /// Whether the server is absent from this address, and may be at another. EAFNOSUPPORT means a kernel without IPv6.
  var nextAddressMayAnswer: Bool {
    [ECONNREFUSED, ENETUNREACH, EHOSTUNREACH, EADDRNOTAVAIL, EAFNOSUPPORT].contains(number)
  }
}
