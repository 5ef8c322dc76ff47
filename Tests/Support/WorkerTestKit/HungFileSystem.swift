import Foundation

/// A FUSE mount whose server never answers, like a file server that is gone. Needs root and `/dev/fuse`.
package enum HungFileSystem {
  /// Runs `body` with the mount's path. Calls that hang in it fail when `body` ends.
  package static func with<Result>(_ body: (String) async throws -> Result) async throws -> Result {
    let path = "/tmp/warren-hung-\(UUID().uuidString)"
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false)
    defer { rmdir(path) }
    let device = open("/dev/fuse", O_RDWR | O_CLOEXEC)
    let options = "fd=\(device),rootmode=40000,user_id=0,group_id=0"
    defer {
      // Closing the device aborts every request.
      close(device)
      umount2(path, Int32(MNT_DETACH))
    }
    guard device >= 0, options.withCString({ mount("hung", path, "fuse", 0, $0) }) == 0 else {
      throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO)
    }
    return try await body(path)
  }
}
