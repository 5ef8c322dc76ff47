import Containerd
import OCI
package import Worker

extension ContainerImage {
  /// - Parameters:
  ///   - volumes: the image's `VOLUME` paths.
  ///   - directory: the directory that stands in for the image's content at every path.
  package static func fake(volumes: [String] = [], directory: String? = nil) -> ContainerImage {
    var config = ImageConfig(platform: Platform(os: "linux", architecture: "amd64"))
    config.volumes = volumes
    let image = PreparedImage(reference: "fake", digest: "", config: config, chainID: "", snapshotter: "")
    return ContainerImage(image) { try await $1(directory) }
  }
}
