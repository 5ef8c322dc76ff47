import ClusterModel
import Foundation

/// Reads the records that `TakeoverRecords` keeps in the data directory while a takeover from Docker has not ended.
enum UnfinishedTakeovers {
  private struct Record: Decodable { let stacks: [String] }

  static func check(_ faults: inout NodeFaults, in dataDirectory: String) {
    faults.unfinishedTakeovers = stacks(in: dataDirectory)
    faults.isTakeoverRunning = !faults.unfinishedTakeovers.isEmpty && isLocked("\(dataDirectory)/takeovers")
  }

  /// A takeover holds a lock on the directory of the records for as long as it runs.
  private static func isLocked(_ directory: String) -> Bool {
    let descriptor = open(directory, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return false }
    defer { close(descriptor) }
    guard flock(descriptor, LOCK_SH | LOCK_NB) == 0 else { return errno == EWOULDBLOCK }
    // A child process that is being spawned shares the descriptor, so closing is not enough.
    flock(descriptor, LOCK_UN)
    return false
  }

  static func stacks(in dataDirectory: String) -> [String] {
    let directory = "\(dataDirectory)/takeovers"
    let names = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
    return names.filter { $0.hasSuffix(".json") }.sorted().flatMap { name in
      let json = FileManager.default.contents(atPath: "\(directory)/\(name)") ?? Data()
      // A record of 0.4.0 has one stack, after which its file is named.
      return (try? JSONDecoder().decode(Record.self, from: json))?.stacks ?? [String(name.dropLast(".json".count))]
    }
  }
}
