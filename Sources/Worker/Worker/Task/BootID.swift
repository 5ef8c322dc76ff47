import Foundation

/// Identifies one boot of the machine. If a container was started during an earlier boot, the reboot ended it, and that
/// does not count as a failure of the container.
///
/// Linux gives each boot of the kernel an id (`/proc/sys/kernel/random/boot_id`, random(4)). A machine that is itself a
/// container or a set of namespaces restarts without a new kernel, so the start time of PID 1 is part of the id too
/// (proc(5), `starttime`). Neither depends on the wall clock.
package struct BootID: RawRepresentable, Hashable, Sendable, Codable {
  /// The value used when the boot in which a container started was not recorded.
  package static let unknown = BootID(rawValue: "")

  package var rawValue: String

  package init(rawValue: String) { self.rawValue = rawValue }

  /// Returns the current boot's id, or `unknown` if `/proc` cannot be read.
  package static func current() -> BootID {
    let read = { (path: String) in (try? String(contentsOfFile: path, encoding: .utf8)) ?? "" }
    return BootID(kernel: read("/proc/sys/kernel/random/boot_id"), firstProcess: read("/proc/1/stat")) ?? unknown
  }

  /// - Parameters:
  ///   - kernel: `/proc/sys/kernel/random/boot_id`.
  ///   - firstProcess: `/proc/1/stat`.
  init?(kernel: String, firstProcess: String) {
    // The second field is the program's name in parentheses and may itself have spaces and parentheses in it.
    guard let end = firstProcess.lastIndex(of: ")") else { return nil }
    let fields = firstProcess[firstProcess.index(after: end)...].split(separator: " ")
    let boot = kernel.trimmingCharacters(in: .whitespacesAndNewlines)
    guard fields.count > 19, !boot.isEmpty else { return nil }
    rawValue = "\(boot)/\(fields[19])"
  }
}
