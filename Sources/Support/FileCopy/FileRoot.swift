import Glibc
import SystemPackage

/// Resolves paths within the root of a container or of this machine, so that no path escapes that root.
///
/// Each system call looks up one name in an open directory, and never follows a symbolic link. In a container, `..` is
/// never passed to the kernel either. So concurrent renames cannot redirect a lookup. All methods block.
package struct FileRoot: Sendable {
  /// The entry that a path resolves to, with its parent directory.
  struct Location {
    var parent: Inode
    var name: RawPath
    /// Nil if the entry does not exist, although its parent does.
    var inode: Inode?
  }

  private static let mostLinks = 40

  /// The location for error messages, such as `in web.1`.
  let place: String
  let isContainer: Bool
  private let top: Inode

  /// - Parameter descriptor: the container's open root directory. This value takes ownership and closes it.
  package init(descriptor: Int32, ofContainer name: String) throws {
    top = try Inode(descriptor)
    place = "in \(name)"
    isContainer = true
  }

  /// Creates the root of this machine, where a relative path starts at the working directory.
  package init() throws {
    top = try Inode(open("/", Inode.pathOnly | O_CLOEXEC))
    place = "on this machine"
    isContainer = false
  }

  /// Whether the entry is a container's /proc or /sys. They are hidden because the daemon could read more in them than
  /// the container is allowed to.
  func hides(_ name: RawPath, in directory: Inode) -> Bool {
    isContainer && directory === top && ["proc", "sys"].contains(name.text)
  }

  /// The start of a regular file, as text.
  package func text(ofFile path: String, atMost limit: Int) throws -> String {
    guard let file = try locate(path, followsLink: true).inode else { throw Errno.noSuchFileOrDirectory }
    return try file.text(atMost: limit)
  }

  /// - Parameter followsLink: whether to follow a link at the end of the path. A trailing slash always does that.
  func locate(_ text: String, followsLink: Bool) throws -> Location {
    let path = RawPath(text.utf8)
    if path.isEmpty || path.contains(0) || path.count > PATH_MAX { throw Errno.invalidArgument }
    let needsDirectory = path.last == RawPath.slash
    var rest = path.components[...]
    var above: [Inode] = []
    var current = isContainer || path.first == RawPath.slash ? top : try Inode(open(".", Inode.pathOnly | O_CLOEXEC))
    var links = 0
    while let name = rest.popFirst() {
      if name == .dot { continue }
      if name == .dotDot, isContainer {
        current = above.popLast() ?? top
        continue
      }
      if hides(name, in: current) { throw Errno.notSupported }
      let found = try current.entry(name)
      if let found, found.kind == .symbolicLink, !rest.isEmpty || followsLink || needsDirectory {
        links += 1
        if links > Self.mostLinks { throw Errno.tooManySymbolicLinkLevels }
        let target = try found.linkTarget()
        if target.first == RawPath.slash {
          current = top
          above = []
        }
        rest.insert(contentsOf: target.components, at: rest.startIndex)
        continue
      }
      if let found, found.kind != .directory, !rest.isEmpty || needsDirectory { throw Errno.notDirectory }
      if rest.isEmpty { return Location(parent: current, name: name, inode: found) }
      guard let found else { throw Errno.noSuchFileOrDirectory }
      if above.count >= Inode.mostDepth { throw Errno.fileNameTooLong }
      above.append(current)
      current = found
    }
    return Location(parent: current, name: .dot, inode: current)
  }
}
