import ClientKit
import ClusterModel
import OCI

/// A program on this machine that builds images.
protocol BuildTool {
  var program: String { get }

  func has(_ image: ImageReference) async -> Bool
  /// Builds the image under the job's name, and returns its id.
  func build(_ job: BuildJob) async throws -> String
  /// Writes the built image to an archive, in which it has this name.
  func save(_ id: String, of job: BuildJob, as name: String, to path: String) async throws
}

enum BuildTools {
  /// Docker, unless its daemon is gone and another builder is installed.
  static func choose() async throws -> any BuildTool {
    let other = BuildahStore.installed.first.map(BuildahTool.init)
    if LocalProgram.isInstalled("docker") {
      if other == nil { return DockerTool() }
      if await DockerTool().answers() { return DockerTool() }
    }
    guard let other else {
      throw WarrenError(
        .failedPrecondition,
        "a build needs docker, podman or buildah, and none is installed; install one: apt-get install buildah",
        reason: .outage)
    }
    // If this fails, the builder takes its default driver, or says what is wrong with the home directory.
    try? await RootlessStorage()?.preferOverlay(for: other)
    return other
  }
}
