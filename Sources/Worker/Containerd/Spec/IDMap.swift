/// The user or group ids mapped in a user namespace, from `/proc/PID/uid_map` or `gid_map`. See user_namespaces(7).
package struct IDMap: Equatable, Sendable {
  private static let allIDs = Int(UInt32.max)

  /// The number of consecutive mapped ids, starting at 0.
  package let count: Int

  /// - Parameter text: empty on a kernel without user namespaces.
  package init(_ text: String) {
    let ranges = text.split(separator: "\n").map { $0.split(separator: " ").compactMap { Int($0) } }
    count = ranges.first { $0.count == 3 && $0[0] == 0 }?[2] ?? Self.allIDs
  }

  /// Whether every id is mapped, which is false in an unprivileged guest of LXC or Incus.
  package var isComplete: Bool { count == Self.allIDs }

  var highestID: Int { min(count - 1, Int(Int32.max)) }
}
