import ClusterModel
import Foundation

/// Files of /proc and /sys, of which Foundation's whole-file calls read the first page only: they stop at the first
/// short read.
package enum KernelFile {
  /// Empty when it cannot be read.
  package static func text(_ path: String) -> String {
    let data = try? FileHandle(forReadingAtPath: path)?.readToEnd()
    return String(decoding: data ?? Data(), as: UTF8.self)
  }

  /// Writes a setting under /proc/sys, unless it has this value.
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
