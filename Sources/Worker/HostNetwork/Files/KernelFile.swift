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

  /// The text of a table of sockets, such as `/proc/net/tcp`; empty when it cannot be read.
  ///
  /// Each read scans the machine's whole hash table of connections, even one that only finds the end. The kernel fills
  /// a page with rows unless the table ends (seq_read_iter in fs/seq_file.c), so a half-empty page is the last.
  static func socketTable(_ path: String) -> String {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return "" }
    defer { close(descriptor) }
    var text: [UInt8] = []
    var page = [UInt8](repeating: 0, count: Int(getpagesize()))
    while true {
      let count = read(descriptor, &page, page.count)
      if count < 0 { return "" }
      text += page.prefix(count)
      if count < page.count / 2 { return String(decoding: text, as: UTF8.self) }
    }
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
