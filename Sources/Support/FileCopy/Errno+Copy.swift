import ClusterModel
import Glibc
package import SystemPackage

extension Errno {
  package static func check(_ result: Int32) throws {
    if result < 0 { throw Errno(rawValue: errno) }
  }

  /// - Parameter action: what has failed, such as `write "a" in web.1`.
  func failure(to action: String) -> WarrenError {
    func error(_ code: WarrenError.Code, _ reason: String) -> WarrenError {
      WarrenError(code, "cannot \(action); \(reason)")
    }
    return switch self {
    case .noSuchFileOrDirectory: error(.notFound, "no such file or directory; check the path")
    case .noSpace, .diskQuotaExceeded: error(.resourceExhausted, "the disk is full; free some space, then copy again")
    case .readOnlyFileSystem: error(.failedPrecondition, "it is mounted read-only; copy to a writable path")
    case .resourceBusy: error(.failedPrecondition, "the file itself is a mount; change the file that is mounted")
    case .notDirectory: error(.failedPrecondition, "a file or link is where a directory is needed; check the path")
    case .isDirectory: error(.failedPrecondition, "a file cannot replace a directory; choose another destination")
    case .notSupported: error(.failedPrecondition, "it is a device, a socket or a kernel file; name a regular file")
    default: error(.failedPrecondition, "\(description.lowercased()); check the path, then copy again")
    }
  }
}
