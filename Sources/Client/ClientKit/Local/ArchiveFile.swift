package import ClusterModel
import CommandKit
import Glibc
import Synchronization

/// An archive that a command uploads. It is read from a file, or from standard input if the name is `-`.
package final class ArchiveFile: Sendable {
  /// The size in bytes, or 0 if it is unknown.
  let size: Int64
  private let name: String
  private let descriptor: Int32
  private let failure = Mutex<WarrenError?>(nil)

  package init(_ name: String) throws(WarrenError) {
    let descriptor = name == "-" ? 0 : open(name, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw Self.unreadable(name, errno) }
    var info = stat()
    if fstat(descriptor, &info) == 0, info.st_mode & S_IFMT == S_IFDIR {
      close(descriptor)
      throw WarrenError(
        .invalidArgument, "\(name) is a directory; make an archive of it first, for example with 'tar -C \(name) -c .'")
    }
    (self.name, self.descriptor, size) = (name, descriptor, Int64(info.st_size))
  }

  deinit { close(descriptor) }

  package func rewind() -> Bool { lseek(descriptor, 0, SEEK_SET) == 0 }

  /// Returns the next chunk, or nil at the end of the archive.
  func read() throws(WarrenError) -> [UInt8]? {
    while true {
      var code: Int32 = 0
      let chunk = [UInt8](unsafeUninitializedCapacity: 256 << 10) { buffer, count in
        let read = Glibc.read(descriptor, buffer.baseAddress, buffer.count)
        (code, count) = (read < 0 ? errno : 0, max(0, read))
      }
      if code == 0 { return chunk.isEmpty ? nil : chunk }
      guard code != EINTR else { continue }
      let error = Self.unreadable(name, code)
      failure.withLock { $0 = error }
      throw error
    }
  }

  /// Runs `send`. If it fails because the archive could not be read, throws the read error, not gRPC's generic error.
  func reportingReadErrors<Result>(_ send: () async throws -> Result) async throws -> Result {
    do { return try await send() } catch { throw failure.withLock { $0 } ?? error }
  }

  private static func unreadable(_ name: String, _ code: Int32) -> WarrenError {
    WarrenError(
      code == ENOENT ? .notFound : .failedPrecondition,
      "\(name) cannot be read; \(String(cString: strerror(code))); name an archive, or - for standard input")
  }
}
