import Foundation

/// A file that the receiver has to look at before rsync runs. See `IncomingTree`.
package struct ListedFile: Codable, Sendable {
  /// Its names joined by slashes, starting with `data`.
  var path: Data
  /// The same for the hard links of one file; nil when it has one name.
  var linkGroup: Int?
  var isChanged: Bool
  var size: Int
  var hasHoles: Bool
  var modifiedSeconds: Int
  // Warren 0.4.0 omits these two.
  var modifiedNanoseconds: Int?
  var allocatedBytes: Int?

  /// With this mtime and the same size, rsync takes the receiver's file to have the same contents.
  var modificationTime: timespec { timespec(tv_sec: modifiedSeconds, tv_nsec: modifiedNanoseconds ?? 0) }
  /// With this mtime, rsync compares the contents.
  var otherTime: timespec { timespec(tv_sec: modifiedSeconds == 1000 ? 2000 : 1000, tv_nsec: 0) }
}
