import ClusterModel
package import Manifests

extension DeclaredService {
  package var image: String { spec.task.container.image }
  /// False when it has only a `build`.
  package var namesImage: Bool { image != build?.repository }
}
