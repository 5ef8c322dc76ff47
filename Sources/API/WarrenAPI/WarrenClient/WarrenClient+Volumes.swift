import ClusterModel
package import GRPCCore
package import WarrenProto

extension WarrenClient {
  package func volume(_ name: String, _ options: CallOptions) async throws -> Warren_V1_Volume {
    try await call { try await $0.getVolumeByName(.with { $0.name = name }, options: options) }.volume
  }

  /// All volumes, sorted by name.
  /// - Parameters:
  ///   - paths: whether to include the records of paths on nodes.
  ///   - project: lets the manager leave out the records that this project has neither made nor used.
  package func allVolumes(
    askNodes: Bool = false, sizes: Bool = false, paths: Bool = false, project: String? = nil, _ options: CallOptions
  ) async throws -> Warren_V1_ListVolumesResponse {
    let request = Warren_V1_ListVolumesRequest.with {
      $0.askNodes = askNodes
      $0.sizes = sizes
      $0.paths = paths
      $0.project = project ?? ""
    }
    return try await allPages(of: request, options)
  }

  /// Returns the deleted volumes that nodes still keep in their trash, sorted by name.
  package func deletedVolumes(
    sizes: Bool = false, _ options: CallOptions
  ) async throws -> Warren_V1_ListVolumesResponse {
    let request = Warren_V1_ListVolumesRequest.with {
      $0.deleted = true
      $0.sizes = sizes
    }
    return try await allPages(of: request, options)
  }

  private func allPages(
    of request: Warren_V1_ListVolumesRequest, _ options: CallOptions
  ) async throws -> Warren_V1_ListVolumesResponse {
    var request = request
    var all = Warren_V1_ListVolumesResponse()
    repeat {
      let page = try await call { try await $0.listVolumes(request, options: options) }
      (all.volumes, all.notes, request.page.token) = (all.volumes + page.volumes, page.notes, page.nextPageToken)
    } while !request.page.token.isEmpty
    all.volumes.sort { ($0.name, $0.id) < ($1.name, $1.id) }
    return all
  }

  /// - Parameter now: whether to delete the data at once, bypassing the trash.
  @discardableResult
  package func deleteVolume(
    _ volume: Warren_V1_Volume, force: Bool = false, now: Bool = false, _ options: CallOptions
  ) async throws -> Warren_V1_DeleteVolumeResponse {
    let request = Warren_V1_DeleteVolumeRequest.with {
      $0.id = volume.id
      $0.force = force
      $0.now = now
      $0.requestID = newRequestID()
    }
    return try await call { try await $0.deleteVolume(request, options: options) }
  }
}
