import ClusterModel
package import Manifests

extension DeclaredService {
  package var image: String { spec.task.container.image }
  /// Whether the service has an `image` key, and not only `build`.
  package var namesImage: Bool { image != build?.repository }
}
