package import ClusterModel
import OCI

package enum ImageText {
  package static func check(image: String) throws(WarrenError) {
    do { _ = try ImageReference(image) } catch {
      throw WarrenError(.invalidArgument, "\(error.message); use for example nginx or registry.local:5000/team/app:1.2")
    }
  }
}
