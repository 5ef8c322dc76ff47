package import ClusterModel

/// Default implementations for a fake node that has no volumes, accepts none, and shares no images.
package protocol WithoutVolumes: WithoutFileSync, WithoutRestores {}

extension WithoutVolumes {
  private var refusal: WarrenError { WarrenError(.unimplemented, "this fake node has no volumes") }

  package func listVolumes(_ data: String?, withSizes: Bool) -> [VolumeCopy] { [] }
  package func exportVolume(_ data: String, exclusive: Bool, to write: ArchiveWriter) throws -> ExportConsistency {
    throw refusal
  }
  package func importVolume(_ request: VolumeImport, from archive: @escaping ArchiveSource) throws -> [String] {
    throw refusal
  }
  package func checksum(ofVolume data: String) throws -> String { throw refusal }
  package func exportImage(_ reference: String) throws -> AsyncThrowingStream<[UInt8], any Error> { throw refusal }
  package func deleteVolume(_ data: String) {}
  package func trashVolume(_ volume: VolumeCopy) throws { throw refusal }
  package func restoreVolume(_ data: String) throws { throw refusal }
  package func listTrash(withSizes: Bool) -> [VolumeCopy] { [] }
  package func surveyData(paths: [String], dockerVolumes: [String]?) -> NodeData { NodeData() }
}
