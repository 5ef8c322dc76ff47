import FileCopy
import Foundation
import SystemPackage

/// An absolute path whose symbolic links were followed one name at a time, as far as the path exists.
struct ResolvedPath {
  /// The number of symbolic links that the kernel follows in one path; see path_resolution(7).
  private static let mostLinks = 40

  /// The result, without links, `.` or `..`.
  private(set) var path = FilePath("/")
  private(set) var links: [FilePath] = []
  /// Every path in which a name was looked up. A process that can write to one of them can change the result.
  private(set) var searched: [FilePath] = []

  /// Returns nil if the links form a loop, or if they produce a path that is too long to examine. Blocks.
  /// - Parameter honoursTrailingSlash: whether to add a link's target to `searched` if the target ends in a slash.
  init?(_ given: FilePath, honoursTrailingSlash: Bool = false) {
    var rest = Array(given.components)[...]
    while let name = rest.popFirst() {
      searched.append(path)
      let next = path.appending(name).lexicallyNormalized()
      guard next.length < PATH_MAX else { return nil }
      guard let target = Self.target(of: next, honoursTrailingSlash: honoursTrailingSlash) else {
        path = next
        continue
      }
      guard links.count < Self.mostLinks else { return nil }
      links.append(next)
      if target.isAbsolute { path = "/" }
      rest.insert(contentsOf: target.components, at: rest.startIndex)
    }
  }

  /// Reads a link as bytes, because a name need not be UTF-8. Returns nil if the path is not a link.
  private static func target(of link: FilePath, honoursTrailingSlash: Bool) -> FilePath? {
    var buffer = [UInt8](repeating: 0, count: Int(PATH_MAX))
    let count = link.withPlatformString { readlink($0, &buffer, Int(PATH_MAX)) }
    guard count > 0 else { return nil }
    var target = Array(buffer.prefix(count))
    // A trailing slash means that the target must be a directory. `FilePath` would drop the slash, so append ".".
    if honoursTrailingSlash, target.last == UInt8(ascii: "/") { target.append(UInt8(ascii: ".")) }
    return FilePath(platformString: target.cString)
  }
}
