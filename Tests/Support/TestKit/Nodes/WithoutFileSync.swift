package import ClusterModel

/// Default implementations for a fake node whose volumes have no files to compare.
package protocol WithoutFileSync: VolumeOperations {}

extension WithoutFileSync {
  package func syncFiles(_ sync: FileSync, contents: @escaping ArchiveSource) throws -> FileSyncReport {
    throw WarrenError(.unimplemented, "this fake node has no files")
  }
  package func probeMounts(_ query: MountQuery) -> [String: NodeMount] { [:] }
  package func syncBase(of data: String) -> FileTree? { nil }
  package func setSyncBase(_ base: FileTree, of data: String) {}
}
