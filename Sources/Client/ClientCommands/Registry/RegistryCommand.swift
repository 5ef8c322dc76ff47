import ArgumentParser
import CommandKit
import OCI

struct RegistryCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "registry", abstract: "Keep logins for private registries; one login serves every node.",
    discussion: example("warren registry login registry.local:5000 --username deploy", "warren registry list"),
    subcommands: [RegistryLoginCommand.self, RegistryLogout.self, RegistryList.self])
}

struct RegistryArgument: ParsableArguments {
  @Argument(
    help: ArgumentHelp("The registry's host, as in the names of its images.", valueName: "registry"),
    completion: .secretNames(.registry))
  private var text = ImageReference.defaultRegistry

  /// Without the scheme and the path that `docker login` accepts, too.
  var host: String {
    let address = text.firstRange(of: "://").map { text[$0.upperBound...] } ?? text[...]
    return ImageReference.loginName(of: String(address.prefix { $0 != "/" }))
  }
}
