import Foundation

/// A file that the receiver has to prepare before rsync runs. See `IncomingTree.prepare`.
package struct ListedFile: Codable, Sendable {
  /// The file's path, with components separated by slashes. The first component is `data`.
  var path: Data
  /// A number that all hard links of one file share; nil when the file has one name.
  var linkGroup: Int?
  var isChanged: Bool
  var size: Int
  var hasHoles: Bool
  var modifiedSeconds: Int
  // An outdated worker of 0.4.0, which keeps its standbys, sends neither of these two fields.
  var modifiedNanoseconds: Int?
  var allocatedBytes: Int?

  /// The file's mtime on the sender. rsync skips the contents if the receiver's file has the same mtime and size.
  var modificationTime: timespec { timespec(tv_sec: modifiedSeconds, tv_nsec: modifiedNanoseconds ?? 0) }
  /// An mtime that differs from the sender's, which makes rsync compare the contents.
  var otherTime: timespec { timespec(tv_sec: modifiedSeconds == 1000 ? 2000 : 1000, tv_nsec: 0) }
}
