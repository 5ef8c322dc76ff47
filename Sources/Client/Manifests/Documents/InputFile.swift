import Glibc

package enum InputFile {
  package struct Failure: Error {
    /// The value of `errno`.
    let code: Int32

    package var reason: String { String(cString: strerror(code)) }
  }

  /// Reads a file until its end, or until at least `limit` bytes have been read, since the input may never end.
  /// - Parameter path: nil for standard input.
  package static func read(_ path: String?, upTo limit: Int) throws(Failure) -> [UInt8] {
    let descriptor = path.map { open($0, O_RDONLY | O_CLOEXEC) } ?? STDIN_FILENO
    guard descriptor >= 0 else { throw Failure(code: errno) }
    defer { if path != nil { close(descriptor) } }
    var bytes: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 1 << 16)
    while bytes.count < limit {
      let count = Glibc.read(descriptor, &buffer, buffer.count)
      if count < 0, errno == EINTR { continue }
      if count < 0 { throw Failure(code: errno) }
      if count == 0 { break }
      bytes += buffer.prefix(count)
    }
    return bytes
  }
}
