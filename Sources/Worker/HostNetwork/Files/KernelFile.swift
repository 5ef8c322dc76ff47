import ClusterModel
import Foundation

/// Reads and writes files of /proc and /sys. Foundation's whole-file calls stop at the first short read, so they return
/// only the first page.
package enum KernelFile {
  /// The file's text; empty when the file cannot be read.
  package static func text(_ path: String) -> String {
    let data = try? FileHandle(forReadingAtPath: path)?.readToEnd()
    return String(decoding: data ?? Data(), as: UTF8.self)
  }

  /// Writes a setting under /proc/sys, unless the setting already has this value.
  static func set(_ name: String, to value: String) throws {
    let path = "/proc/sys/\(name)"
    if FileManager.default.contents(atPath: path)?.first == value.utf8.first { return }
    guard let file = FileHandle(forWritingAtPath: path) else {
      throw WarrenError(.failedPrecondition, "Cannot set \(path) to \(value); run as root")
    }
    defer { try? file.close() }
    try file.write(contentsOf: Data(value.utf8))
  }
}
