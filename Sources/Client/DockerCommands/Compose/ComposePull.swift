import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests

struct ComposePull: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "pull", abstract: "Pull the images, for the next 'up' or 'run'.",
    discussion: example(
      "warren compose pull", "warren compose pull web",
      note: "No container changes until then."))

  enum Policy: String, Choice { case always, missing }

  @Argument(help: "Services, as the Compose file names them (default: all).") var services: [String] = []
  @Flag(help: "Also pull the images of their dependencies.") var includeDeps = false
  @Flag(help: "Skip the images that can be built.") var ignoreBuildable = false
  @Flag(help: "Exit 0 even if a pull fails.") var ignorePullFailures = false
  @Option(help: "In place of each service's pull_policy.") var policy: Policy?
  @Flag(name: .shortAndLong, help: "Print no progress.") var quiet = false
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let files = try ProjectFiles(common, naming: services)
    let project = files.project
    let keys = try project.keys(services, withDependencies: includeDeps)
    let declared = try files.declared()
    try await project.change { client in
      let images = try await ProjectImages(declared, in: project, client)
      var seen: Set<String> = []
      var hasFailed = false
      for service in declared.services where keys.contains(project.key(service.spec.name)) {
        guard pulls(service, images), seen.insert(service.image).inserted else { continue }
        do { try await images.pull(service.image, isQuiet: quiet) } catch {
          let isIgnored = ignorePullFailures || images.builder(of: service) != nil
          Terminal.safeNote("\(isIgnored ? "warning" : "error"): \(service.spec.name): \(error)")
          if !isIgnored { hasFailed = true }
        }
      }
      if hasFailed { throw ExitCode.failure }
    }
  }

  private func pulls(_ service: DeclaredService, _ images: ProjectImages) -> Bool {
    guard service.namesImage, !ignoreBuildable || images.builder(of: service) == nil else { return false }
    switch policy?.rawValue ?? service.statedPullPolicy {
    case "never", "build": return false
    case "missing", "if_not_present":
      let isLatest = service.image.hasSuffix(":latest") || !service.image.contains(/:[^\/]*$/)
      return isLatest || images.inventory.copies(of: service.image).isEmpty
    default: return true
    }
  }
}
