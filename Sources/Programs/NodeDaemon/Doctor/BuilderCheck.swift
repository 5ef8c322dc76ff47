import ChildProcess
import ClusterModel
import HostNetwork
import OCI
import ProgramSupport

/// Checks that this machine can build again what its tasks run.
enum BuilderCheck {
  /// Returns no checks if no task runs a build.
  static func checks(for tasks: [ClusterTask]) async -> [DoctorCheck] {
    let builds = tasks.filter { task in
      // A takeover gives an image this name if the cluster has another one under its tag.
      BuildName(task.spec.container.image).map { $0.id.count == 12 && $0.repository != "localhost/from-docker" }
        ?? false
    }
    guard let service = builds.map(\.serviceName).min() else { return [] }
    for program in ["podman", "buildah"] where SearchPath().find(program) != nil {
      let output = try? await Tool.run(program, ["info"])
      if output?.succeeded == true { return [.ok("builder", "\(program) can open its store")] }
      let reason = output?.errors.split(separator: "\n").last ?? "it does not run"
      return [.warning("builder", "\(program) cannot build \(service): \(reason)", fix: "see '\(program) info'")]
    }
    let hasDocker = DockerInstallation.all().contains { $0.socket != nil }
    if hasDocker { return [.ok("builder", "Docker builds \(service); install buildah before you remove Docker")] }
    return [
      .warning(
        "builder", "\(service) runs a built image, and this machine has no builder",
        fix: "run 'apt-get install buildah', unless you build on another machine")
    ]
  }
}
