package import ClusterModel
import ClusterStore

/// A bind mount whose source is a path on the client's machine.
package struct RelativeMount: Sendable {
  let target: String
  let origin: ClusterVolume.Origin
  package var isFile = false
  package var hasContent = false
  /// The client's path takes the place of the directory that the record names.
  package var usesLocal = false

  package init(
    target: String, origin: ClusterVolume.Origin, isFile: Bool = false, hasContent: Bool = false,
    usesLocal: Bool = false
  ) {
    self.target = target
    self.origin = origin
    self.isFile = isFile
    self.hasContent = hasContent
    self.usesLocal = usesLocal
  }
}

/// What a relative mount has become.
package struct ResolvedPath: Sendable {
  package let service: String
  package let target: String
  package let record: VolumeID
  /// Empty for all of the record's directory.
  package let subpath: String
  /// The relative path, if the client has files in it that are not used, since the record is a directory on a node.
  package let unusedPath: String?
}
