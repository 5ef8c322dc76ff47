import ClusterModel
import Foundation
import ProgramSupport

/// Reads the records that `TakeoverRecords` keeps in the data directory while a takeover from Docker has not ended.
enum UnfinishedTakeovers {
  static func check(_ faults: inout NodeFaults, in dataDirectory: String) {
    faults.unfinishedTakeovers = TakeoverFiles.stacks(.unfinished, in: dataDirectory)
    faults.isTakeoverRunning =
      !faults.unfinishedTakeovers.isEmpty && isLocked(TakeoverFiles.directory(in: dataDirectory))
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
}
