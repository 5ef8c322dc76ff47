import ClusterModel
package import Manifests

extension DeclaredService {
  package var image: String { spec.task.container.image }
  /// Whether the Compose file gives the service an `image` key, as opposed to only a `build` key.
  package var namesImage: Bool { image != build?.repository }
  /// The name that Compose would give the service's build.
  var builderName: String { namesImage && !image.contains("@") ? image : build?.defaultName ?? image }
}
