package import ClusterModel

/// Default implementations for a fake node that reads no backups.
package protocol WithoutRestores: RestoreOperations {}

extension WithoutRestores {
  package func fetchSnapshot(_ fetch: SnapshotFetch, report: @escaping FetchReport) throws -> [String] {
    throw WarrenError(.unimplemented, "this fake node reads no backups")
  }

  package func switchPath(_ id: String, _ step: PathSwitchStep) -> String { "" }
}
