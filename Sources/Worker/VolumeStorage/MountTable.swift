import ClusterModel
import Foundation

/// The node's mount points, from mountinfo. Detecting them by comparing device numbers would miss bind mounts.
struct MountTable {
  let mountPoints: [String]

  /// - Parameter text: in the format of proc_pid_mountinfo(5).
  init(_ text: String) {
    let escapes = [(#"\040"#, " "), (#"\011"#, "\t"), (#"\012"#, "\n"), (#"\134"#, #"\"#)]
    mountPoints = text.utf8.split(separator: UInt8(ascii: "\n")).compactMap { line in
      guard let field = line.split(separator: UInt8(ascii: " "), maxSplits: 5).dropFirst(4).first else { return nil }
      let point = String(decoding: field, as: UTF8.self)
      return field.contains(UInt8(ascii: #"\"#)) ? escapes.reduce(point) { $0.replacing($1.0, with: $1.1) } : point
    }
  }

  static func current() throws -> MountTable {
    let file = try FileHandle(forReadingFrom: URL(filePath: "/proc/self/mountinfo"))
    defer { try? file.close() }
    return MountTable(String(decoding: try file.readToEnd() ?? Data(), as: UTF8.self))
  }

  /// The mount point of the file system that holds the path; nil when the path does not exist. Blocks.
  func mountPoint(holding path: String) -> String? {
    guard let real = OriginalData.realPath(path) else { return nil }
    return mountPoints.filter(real.isWithin).max { $0.count < $1.count }
  }
}
