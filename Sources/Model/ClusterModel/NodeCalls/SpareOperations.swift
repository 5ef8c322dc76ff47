/// The calls that put an image on a node in case another node is lost.
package protocol SpareOperations: Sendable {
  /// Pulls `NAME@DIGEST` as a spare copy.
  /// - Returns: false if the registry cannot be reached, and has not refused this image before.
  func pullSpare(_ reference: String, login: RegistryLogin?) async throws -> Bool
  /// Loads another node's export as a spare copy.
  /// - Parameter isPulled: whether the archive is from `exportPulledImage`.
  func loadSpare(_ archive: AsyncThrowingStream<[UInt8], any Error>, isPulled: Bool) async throws
  /// Streams an OCI layout archive of `NAME@DIGEST`.
  /// - Throws: `notFound` unless the node has that digest from that repository.
  func exportPulledImage(_ reference: String) async throws -> AsyncThrowingStream<[UInt8], any Error>
}

extension WarrenError {
  /// Whether a registry has answered a pull by saying that it has no such image, or not for this login.
  package var isRefusalOfImage: Bool { [.notFound, .unauthenticated, .permissionDenied].contains(code) }
}
