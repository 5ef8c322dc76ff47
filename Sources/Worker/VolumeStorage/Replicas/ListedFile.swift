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
}
