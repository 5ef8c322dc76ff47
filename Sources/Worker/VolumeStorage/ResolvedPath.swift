import SystemPackage

/// An absolute path whose symbolic links were followed one name at a time, as far as the path exists.
struct ResolvedPath {
  /// The kernel's limit; see path_resolution(7).
  private static let mostLinks = 40

  /// The result, without links, `.` or `..`.
  private(set) var path = FilePath("/")
  /// The links that were followed, in order.
  private(set) var links: [FilePath] = []
  /// Every path in which a name was looked up. A process that can write to one of them can change the result.
  private(set) var searched: [FilePath] = []

  /// Returns nil if the links form a loop. Blocks.
  /// - Parameter linkTarget: reads a link, and returns nil for any other path.
  init?(_ given: FilePath, linkTarget: (FilePath) -> FilePath?) {
    var rest = Array(given.components)[...]
    while let name = rest.popFirst() {
      searched.append(path)
      let next = path.appending(name).lexicallyNormalized()
      guard let target = linkTarget(next) else {
        path = next
        continue
      }
      guard links.count < Self.mostLinks else { return nil }
      links.append(next)
      if target.isAbsolute { path = "/" }
      rest.insert(contentsOf: target.components, at: rest.startIndex)
    }
  }
}
