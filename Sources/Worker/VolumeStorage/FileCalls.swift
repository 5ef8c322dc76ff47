import CLinux
import Foundation
import SystemPackage

/// Returns the result of a system call, or throws `Errno` if the result is negative.
@discardableResult
func checked(_ result: Int32) throws -> Int32 {
  if result < 0 { throw Errno(rawValue: errno) }
  return result
}

/// The `S_IFMT` bits of a file, without following a link; nil when there is no such file.
func fileType(of path: String) -> mode_t? {
  var file = clinux_file()
  return clinux_lstat(path, &file) ? file.mode & S_IFMT : nil
}

func createDirectories(_ path: String, mode: Int) throws {
  try FileManager.default.createDirectory(
    atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: mode])
}

func flushFileSystem(of directory: String) throws {
  let code = clinux_sync_file_system(directory)
  if code != 0 { throw Errno(rawValue: code) }
}

extension POSIXError {
  static var last: POSIXError { POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }
}

extension Decodable {
  /// Decodes a JSON file; nil when the file is missing or damaged.
  static func decoded(fromFile path: String) -> Self? {
    try? JSONDecoder().decode(Self.self, from: Data(contentsOf: URL(filePath: path)))
  }
}
