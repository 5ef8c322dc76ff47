import ArgumentParser
import Deploying
import Manifests
import WarrenProto

struct DeployOptions: ParsableArguments {
  @Flag(help: "Show what would change, and change nothing.") var dryRun = false
  @Flag(help: "With --dry-run: also print the values that may be secret.") var showValues = false
  @Flag(help: "Deploy without the keys that Warren does not support. No volume is left out.") var ignoreUnsupported =
    false
  @Flag(help: "Build the images of services with 'build', with docker, podman or buildah, and load them.") var build =
    false
  @Option(
    help: ArgumentHelp(
      "Let this machine's files win for this relative path of the Compose file (repeatable).", valueName: "path"),
    completion: .file())
  var useLocal: [String] = []

  func request(for documents: DocumentSet, prunes: Bool = false) -> DeployRequest {
    var request = DeployRequest(
      documents: documents, isDryRun: dryRun, ignoresUnsupported: ignoreUnsupported, useLocal: useLocal, prunes: prunes,
      intent: .with { $0.builds = build })
    request.showsValues = showValues
    return request
  }
}
