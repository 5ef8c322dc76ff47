import Glibc
import SystemPackage

/// The root of a container or of this machine. No path leads above it.
///
/// The kernel is only ever asked for one name in a directory that is already open, and never follows a link, or `..` in
/// a container. So it does not matter what is renamed meanwhile. Every call blocks.
package struct FileRoot: Sendable {
  /// What a path leads to.
  struct Location {
    var parent: Inode
    var name: RawPath
    /// Nil when only its parent exists.
    var inode: Inode?
  }

  private static let mostLinks = 40

  /// For errors: `in web.1`.
  let place: String
  let isContainer: Bool
  private let top: Inode

  /// - Parameter descriptor: of the container's root directory. It is closed with this value.
  package init(descriptor: Int32, ofContainer name: String) throws {
    top = try Inode(descriptor)
    place = "in \(name)"
    isContainer = true
  }

  /// This machine, where a relative path starts at the working directory.
  package init() throws {
    top = try Inode(open("/", Inode.pathOnly | O_CLOEXEC))
    place = "on this machine"
    isContainer = false
  }

  /// The daemon could read more in a container's /proc and /sys than the container can.
  func hides(_ name: RawPath, in directory: Inode) -> Bool {
    isContainer && directory === top && ["proc", "sys"].contains(name.text)
  }

  /// - Parameter followsLink: whether a link at the path's end is followed. Before a trailing slash it always is.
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
