import ClusterModel
import Foundation

/// The node's mount points, from mountinfo. Detecting them by comparing device numbers would miss bind mounts.
package struct MountTable: Sendable {
  package struct Entry: Sendable {
    package let point: String
    package let type: String
    /// Identifies the storage. The subvolumes of a Btrfs file system share it, as do the datasets of a ZFS pool.
    package let disk: String
    let isReadOnly: Bool
    /// The source, followed by the directory of it that is mounted.
    let source: String

    package var isWritableAndLocal: Bool { !isReadOnly && NodeMount.localTypes.contains(type) }

    var nodeMount: NodeMount {
      NodeMount.mayBeShared(type: type) ? NodeMount(point: point, type: type, source: source) : NodeMount(point: point)
    }
  }

  let entries: [Entry]
  var mountPoints: [String] { entries.map(\.point) }

  /// - Parameter text: in the format of proc_pid_mountinfo(5).
  package init(_ text: String) {
    let escapes = [(#"\040"#, " "), (#"\011"#, "\t"), (#"\012"#, "\n"), (#"\134"#, #"\"#)]
    entries = text.utf8.split(separator: UInt8(ascii: "\n")).compactMap { line in
      let fields = line.split(separator: UInt8(ascii: " ")).map { String(decoding: $0, as: UTF8.self) }
      guard fields.count > 5 else { return nil }
      let point =
        fields[4].utf8.contains(UInt8(ascii: #"\"#))
        ? escapes.reduce(fields[4]) { $0.replacing($1.0, with: $1.1) } : fields[4]
      // The type and the source follow the optional fields, which end with "-".
      let rest = fields.dropFirst(6).drop { $0 != "-" }.dropFirst()
      let type = rest.first ?? ""
      let pool = rest.dropFirst().first?.prefix { $0 != "/" } ?? ""
      return Entry(
        point: point, type: type, disk: type == "zfs" ? String(pool) : fields[2], isReadOnly: fields[5].hasPrefix("ro"),
        source: (rest.dropFirst().first ?? "") + (fields[3] == "/" ? "" : " \(fields[3])"))
    }
  }

  package static func current() throws -> MountTable {
    let file = try FileHandle(forReadingFrom: URL(filePath: "/proc/self/mountinfo"))
    defer { try? file.close() }
    return MountTable(String(decoding: try file.readToEnd() ?? Data(), as: UTF8.self))
  }

  /// The mount point of the file system that holds the path; nil when the path does not exist. Blocks.
  func mountPoint(holding path: String) -> String? { entry(holding: path)?.point }

  /// The mount that holds the path; nil when the path does not exist. Blocks.
  package func entry(holding path: String) -> Entry? { OriginalData.realPath(path).flatMap(entry(above:)) }

  /// Returns the path and the mount points of disks inside it, if they are writable and local. Blocks, but reads a
  /// network mount only if a symbolic link leads to it.
  package func localPaths(at path: String) -> [String] {
    let isLocal = { (path: String) in entry(above: path).map { $0.isWritableAndLocal || $0.point == "/" } == true }
    guard isLocal(path), let real = OriginalData.realPath(path), isLocal(real) else { return [] }
    let inner = entries.filter { $0.point != real && $0.point.isWithin(real) && $0.type != "tmpfs" }
    return [path] + inner.map(\.point).filter(isLocal)
  }

  /// The innermost mount above the path. Of several on one mount point, the last one hides the others.
  private func entry(above path: String) -> Entry? {
    entries.reversed().filter { path.isWithin($0.point) }.max { $0.point.count < $1.point.count }
  }
}
