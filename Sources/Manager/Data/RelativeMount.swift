package import ClusterModel
import ClusterStore

/// A bind mount whose source is a path on the client's machine.
struct RelativeMount: Sendable {
  let target: String
  let origin: ClusterVolume.Origin
  var isFile = false
  var hasContent = false
  /// The client's path takes the place of the directory that the record names.
  var usesLocal = false
}

/// What a relative mount has become.
package struct ResolvedPath: Sendable {
  package let service: String
  package let target: String
  package let record: VolumeID
  /// Empty for all of the record's directory.
  package let subpath: String
}
