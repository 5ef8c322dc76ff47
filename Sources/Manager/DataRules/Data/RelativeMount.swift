package import ClusterModel
import ClusterStore

/// A bind mount whose source is a path on the client's machine.
package struct RelativeMount: Sendable {
  let target: String
  let origin: ClusterVolume.Origin
  package var isFile = false
  package var hasContent = false
  /// Whether `--use-local` was given, so that the client's files replace the directory that the cluster has recorded.
  package var usesLocal = false
  /// Whether the client has files there that are not in git. Those may be data, which a fresh checkout cannot have.
  package var hasUntrackedFiles = false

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
  /// The relative path, if the client's files there are ignored because the cluster uses a different directory.
  package let unusedPath: String?
}
