package import ClusterModel
import ClusterStore

/// A bind mount whose source is a path on the client's machine.
package struct RelativeMount: Sendable {
  let target: String
  let origin: ClusterVolume.Origin
  package var isFile = false
  package var hasContent = false
  /// Whether the client's path replaces the directory that the record names (`--use-local`).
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

/// The record that a relative mount was resolved to.
package struct ResolvedPath: Sendable {
  package let service: String
  package let target: String
  package let record: VolumeID
  /// The mounted part of the record's directory, or empty for all of it.
  package let subpath: String
  /// Set to the relative path if the client's files at that path are ignored, because the record points to a different
  /// directory.
  package let unusedPath: String?
}
