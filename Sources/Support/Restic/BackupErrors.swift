import ClusterModel
import Foundation

/// The files that `restic backup --json` has reported errors about.
struct BackupErrors {
  private static let mostDoubtful = 1_000_000

  /// The first few files that could not be read, not counting files that were deleted during the backup.
  private(set) var unread: [String] = []
  /// Files that had an error but may still have been saved. When the parent snapshot is damaged, restic reports an
  /// error and stores the file again. In restic 0.14, that error looks the same as a failure to read the file.
  private(set) var doubtful: Set<String> = []
  private(set) var hasVanishedFiles = false
  private let directory: String
  private let start = Date()

  /// - Parameter directory: restic's working directory.
  init(directory: String) { self.directory = directory }

  mutating func add(_ item: String, error: [String: Any]) {
    // restic 0.14 gives no message, and leaves out the error number for most errors.
    let message = error["message"] as? String
    let number = error["Err"] as? Int
    let isGone =
      message?.hasSuffix("no such file or directory") ?? number.map { $0 == Int(ENOENT) }
      ?? wasDeleted(item.hasPrefix("/") ? item : "\(directory)/\(item)")
    let mayBeAboutParent =
      message.map { $0.hasSuffix("storing the file again") || $0.contains("the repository could be damaged") }
      ?? (number == nil)
    if isGone {
      hasVanishedFiles = true
    } else if mayBeAboutParent, doubtful.count < Self.mostDoubtful {
      doubtful.insert(item)
    } else if unread.count < 3 {
      unread.append(item.clipped(toBytes: 300))
    }
  }

  /// Whether the file is gone, or is newer than the backup's start and so may have been deleted and recreated.
  private func wasDeleted(_ path: String) -> Bool {
    var status = stat()
    guard lstat(path, &status) == 0 else { return errno == ENOENT }
    return Double(status.st_ctim.tv_sec) + Double(status.st_ctim.tv_nsec) / 1e9 > start.timeIntervalSince1970
  }
}
