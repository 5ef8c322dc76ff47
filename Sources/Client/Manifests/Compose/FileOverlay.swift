import ClusterModel
package import Foundation

/// This machine's files as they will be once some of them have been replaced. Paths keep their names.
package struct FileOverlay: Sendable {
  /// The files as they are.
  package static let none = FileOverlay(replacing: [], in: "/", from: "/")
  /// The kernel's limit of symbolic links in one path: path_resolution(7).
  private static let mostLinks = 40

  private let root: String
  private let export: String
  private let replaced: Set<String>
  /// The directories that contain a replaced file.
  private let directories: Set<String>

  /// - Parameters:
  ///   - paths: absolute paths in `root`. One that `export` lacks counts as deleted.
  ///   - export: a directory that has the new version of `root`.
  package init(replacing paths: Set<String>, in root: String, from export: String) {
    self.root = root
    self.export = export
    replaced = paths
    directories = Set(paths.flatMap { $0.enclosingPaths.dropLast() })
  }

  /// Where the content of this absolute path can be read now.
  package func location(of path: String) -> String { replaced.isEmpty ? path : place(of: resolve(path)) }

  /// The absolute path without symbolic links.
  package func resolve(_ path: String) -> String { trace(path).last ?? path }

  /// The symbolic links that lead to the absolute path's file, and last that file's own path.
  package func trace(_ path: String) -> [String] {
    var links: [String] = []
    var current: [String] = []
    var rest = path.pathNames[...]
    while let name = rest.popFirst() {
      if name == ".." { _ = current.popLast() }
      if ["", ".", ".."].contains(name) { continue }
      let next = "/" + (current + [name]).joined(separator: "/")
      guard links.count < Self.mostLinks,
        let target = try? FileManager.default.destinationOfSymbolicLink(atPath: place(of: next))
      else {
        current.append(name)
        continue
      }
      links.append(next)
      if target.hasPrefix("/") { current = [] }
      rest = (target.pathNames + rest)[...]
    }
    return links + ["/" + current.joined(separator: "/")]
  }

  /// Where the directory entry of this path is now. No directory above it may be a symbolic link.
  package func place(of path: String) -> String {
    guard !replaced.isEmpty, path.isWithin(root) else { return path }
    let isExported = path.enclosingPaths.contains {
      replaced.contains($0) || directories.contains($0) && $0.isWithin(root) && Self.fileType(at: $0) != S_IFDIR
    }
    return isExported ? export + path.dropFirst(root.count) : path
  }

  /// The names in a directory.
  package func names(in path: String) throws -> [String] {
    if replaced.isEmpty { return try FileManager.default.contentsOfDirectory(atPath: path) }
    let directory = resolve(path)
    var names = Set(try FileManager.default.contentsOfDirectory(atPath: place(of: directory)))
    guard directories.contains(directory), directory.isWithin(root) else { return Array(names) }
    names.formUnion(
      (try? FileManager.default.contentsOfDirectory(atPath: export + directory.dropFirst(root.count))) ?? [])
    return names.filter { Self.fileType(at: place(of: "\(directory)/\($0)")) != nil }
  }

  /// Whether the path, or a file below it, is replaced.
  package func changes(_ path: String) -> Bool { replaced.contains(path) || directories.contains(path) }

  /// The type of the directory entry itself, such as `S_IFLNK`; nil if there is none.
  package static func fileType(at path: String) -> mode_t? {
    var status = stat()
    return lstat(path, &status) == 0 ? status.st_mode & S_IFMT : nil
  }
}
