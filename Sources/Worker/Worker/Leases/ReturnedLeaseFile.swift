import ClusterModel
import ClusterSecurity
import FoundationEssentials

/// Stores the leases that primaries have given back to this node, which may be shut down with them.
struct ReturnedLeaseFile {
  private struct Entry: Codable {
    var daemon: Int64
    var generation: UInt64
  }

  private let file: PrivateFile
  /// The leases, keyed by the id of the standby group.
  private(set) var saved: [String: ReturnedLease]

  /// A damaged file counts as empty. A failover then only assumes that it loses writes.
  init(path: String) {
    file = PrivateFile(path)
    let entries = try? file.read().map { try JSONDecoder().decode([String: Entry].self, from: Data($0)) }
    saved = (entries ?? [:]).mapValues {
      ReturnedLease(by: Timestamp(nanosecondsSinceEpoch: $0.daemon), generation: $0.generation)
    }
  }

  mutating func save(_ lease: ReturnedLease?, of group: String) throws {
    if saved[group] == lease { return }
    var leases = saved
    leases[group] = lease
    let entries = leases.mapValues { Entry(daemon: ($0.daemon - .epoch).nanoseconds, generation: $0.generation) }
    // Removing the file also works on a full disk.
    if entries.isEmpty { file.remove() }
    if try !entries.isEmpty || file.read() != nil { try file.write(Array(JSONEncoder().encode(entries))) }
    saved = leases
  }
}
