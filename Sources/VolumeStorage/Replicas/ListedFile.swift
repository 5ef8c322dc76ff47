import Foundation

/// A file that the receiver has to look at before rsync runs. See `IncomingTree`.
package struct ListedFile: Codable, Sendable {
  /// Its names joined by slashes, starting with `data`.
  var path: Data
  /// The same for the hard links of one file; nil when it has one name.
  var linkGroup: Int?
  var isChanged: Bool
  var size: Int
  /// Nil from Warren 0.3.0.
  var isSparse: Bool?
  /// `isSparse` as Warren 0.3.0 sends it. Always sent as false, because a receiver of 0.3.0 would use `rsync --sparse`.
  var hasHoles = false
  var modifiedSeconds: Int
}
