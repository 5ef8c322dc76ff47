import ArgumentParser
import ClusterModel
import OCI

package struct RegistryArgument: ParsableArguments {
  @Argument(
    help: ArgumentHelp("The registry's host, as in the names of its images.", valueName: "registry"),
    completion: .secretNames(.registry))
  private var text = ImageReference.defaultRegistry

  package init() {}

  /// The registry's host, without the scheme and the path that `docker login` also accepts.
  package var host: String {
    let address = text.firstRange(of: "://").map { text[$0.upperBound...] } ?? text[...]
    return ImageReference.loginName(of: String(address.prefix { $0 != "/" }))
  }
}
