import ClusterModel
package import GRPCCore
package import WarrenProto

extension WarrenClient {
  package func volume(_ name: String, _ options: CallOptions) async throws -> Warren_V1_Volume {
    try await call(needing: .volumes) { try await $0.getVolumeByName(.with { $0.name = name }, options: options) }.volume
  }

  /// All pages, by name.
  package func allVolumes(askNodes: Bool = false, sizes: Bool = false, _ options: CallOptions) async throws -> Warren_V1_ListVolumesResponse {
    var request = Warren_V1_ListVolumesRequest.with { ($0.askNodes, $0.sizes) = (askNodes, sizes) }
    var all = Warren_V1_ListVolumesResponse()
    repeat {
      let page = try await call(needing: .volumes) { try await $0.listVolumes(request, options: options) }
      (all.volumes, all.notes, request.page.token) = (all.volumes + page.volumes, page.notes, page.nextPageToken)
    } while !request.page.token.isEmpty
    all.volumes.sort { ($0.name, $0.id) < ($1.name, $1.id) }
    return all
  }

  /// For commands that also work with a manager that has no volumes.
  package func volumesIfAny(_ options: CallOptions) async throws -> [Warren_V1_Volume] {
    do { return try await allVolumes(options).volumes } catch let error as WarrenError
      where [.unimplemented, .failedPrecondition].contains(error.code)
    {
      return []
    }
  }

  package func deleteVolume(_ volume: Warren_V1_Volume, force: Bool = false, _ options: CallOptions) async throws {
    let request = Warren_V1_DeleteVolumeRequest.with { ($0.id, $0.force, $0.requestID) = (volume.id, force, RequestRecord.ID.random().rawValue) }
    _ = try await call { try await $0.deleteVolume(request, options: options) }
  }
}
