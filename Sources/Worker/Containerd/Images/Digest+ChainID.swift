import ImageArchives
package import OCI

extension Digest {
  /// Returns each layer's chain ID: the hash of its diff ID together with the chain ID of the layer below.
  /// https://github.com/opencontainers/image-spec/blob/main/config.md#layer-chainid
  package static func chainIDs(of diffIDs: [Digest]) -> [Digest] {
    var chain: [Digest] = []
    for layer in diffIDs {
      chain.append(chain.last.map { Digest(of: Array("\($0) \(layer)".utf8)) } ?? layer)
    }
    return chain
  }
}
