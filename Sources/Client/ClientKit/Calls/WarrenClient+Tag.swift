import FileCopy
import Foundation
package import GRPCCore
import OCI
package import WarrenAPI
package import WarrenProto

extension WarrenClient {
  /// Gives an image a further name, on the node that has this copy.
  package func tagImage(_ image: Warren_V1_Image, as name: String, _ options: CallOptions) async throws {
    var request = Warren_V1_LoadImageRequest()
    request.nodeID = image.nodeID
    request.chunk = Data(try Self.archive(naming: image, name))
    _ = try await stream { [request] stub in
      try await stub.loadImage(options: options) { try await $0.write(request) }
    }
  }

  /// Builds an image archive that adds the tag `name` to an image that the node already has. The archive holds only an
  /// index. Its descriptor has size -1, so the node looks up the real descriptor.
  static func archive(naming image: Warren_V1_Image, _ name: String) throws -> [UInt8] {
    let digest = try Digest(image.digest)
    var entry = Descriptor(mediaType: MediaType.ociManifest, digest: digest, size: -1)
    entry.annotations = ["io.containerd.image.name": name]
    let index = Array(try JSONEncoder().encode(Index(manifests: [entry])))
    let file = TarMember(file: "index.json", size: index.count)
    // Declare the image's size, which the leader uses as the size limit when it copies the image to other nodes.
    let content = OmittedLayer(digest: digest, size: image.sizeBytes, head: [])
    let link = TarMember(hardLink: "blobs/sha256/\(digest.hex)", to: content.link)
    return [file.header, index, file.padding, link.header, TarMember.endOfArchive].flatMap(\.self)
  }
}
