import ClusterModel
import Glibc

extension String {
  /// The path with its symbolic links resolved, or only normalised if it does not exist.
  package var realPath: String {
    guard let resolved = realpath(self, nil) else { return normalisedPath }
    defer { free(resolved) }
    return String(cString: resolved)
  }
}
