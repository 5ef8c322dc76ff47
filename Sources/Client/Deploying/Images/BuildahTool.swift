import ClientKit
import ClusterModel
import CommandKit
import Foundation
import OCI
import ProgramSupport
import RegistryHosts

/// Builds with Buildah, or with Podman, which contains it.
struct BuildahTool: BuildTool {
  let store: BuildahStore

  var program: String { store.program }

  func has(_ image: ImageReference) async -> Bool {
    // A build by hand with a short name is stored under `localhost/`.
    let names = ["\(image)", "\(image)".replacing(/^docker\.io\/(library\/)?/, with: "localhost/")]
    return (try? await store.images().contains { $0.names.contains(where: names.contains) }) ?? false
  }

  func build(_ job: BuildJob) async throws -> String {
    if let lack = try await missingFeature(for: job) {
      throw WarrenError(
        .failedPrecondition, "cannot \(job.action); \(lack.problem); no service was changed; \(lack.remedy)")
    }
    let before = try await openStore()
    var log = BuildahLog()
    var outage = BuildOutage()
    var held = HeldOutput(isQuiet: job.flags.contains("--quiet") || job.flags.contains("--progress=quiet"))
    let succeeded = try await LocalProgram.withTemporaryDirectory { directory in
      let registries = Set(job.bases.map(\.registry) + [ImageReference.defaultRegistry])
      let settings = try BuildahRegistries(registries.sorted(), from: HostDirectories()).write(in: directory)
      let arguments = try arguments(of: job, in: directory, names: Set(before.flatMap(\.names)))
      let environment = job.arguments.environment.merging(settings) { $1 }
      return try await store.withoutRemovals {
        try await LocalProgram.read(program, arguments, environment: environment, to: job.action) { line in
          log.read(line)
          outage.read(line)
          held.show(line)
        }
      }
    }
    let id = succeeded ? log.image : nil
    try await store.record(job, image: id, stages: log.stageImages, before: before)
    await warnOfDroppedChanges(in: job)
    if let id { return id }
    held.release()
    // Without --authfile, a login ends with its session, and a timer does not see it.
    let file = Self.chosenLoginFile?.shellWord ?? "~/.config/containers/auth.json"
    let advice = log.refusingRegistry.map {
      "check the base's name; if it is private, run: \(program) login --authfile \(file) \($0)"
    }
    throw outage.explaining(LocalProgram.failure(of: program, to: job.action, advice: advice))
  }

  func save(_ id: String, of job: BuildJob, as name: String, to path: String) async throws {
    let arguments = ["push", "--quiet"] + Self.loginFlags + [id, "docker-archive:\(path):\(name)"]
    try await LocalProgram.run(program, arguments, to: job.action)
  }

  private static var chosenLoginFile: String? {
    Environment.process["REGISTRY_AUTH_FILE"] ?? Environment.process["DOCKER_CONFIG"].map { "\($0)/config.json" }
  }

  /// The builder fails if the chosen file is missing. Docker takes that as having no logins.
  private static var loginFlags: [String] {
    chosenLoginFile.map(FileManager.default.fileExists) == false ? ["--authfile="] : []
  }

  /// Lists the store's images. A failure here is the machine's, not the build's.
  private func openStore() async throws -> [BuildahStore.Image] {
    do { return try await store.images() } catch let error as WarrenError {
      let needsSession = program == "podman" && error.message.contains("/run/user/")
      let advice = needsSession ? "; \(UnattendedBuilds.podmanAdvice(for: "\(geteuid())"))" : ""
      throw WarrenError(error.code, error.message + advice, reason: .outage)
    }
  }

  /// Buildah undoes what a `RUN` changes in a volume, unless it is new enough to have an option for that.
  private func warnOfDroppedChanges(in job: BuildJob) async {
    let key = program == "podman" ? ".Config" : ".OCIv1.Config"
    let listing = ["inspect", "--type=image", "--format={{range $path, $_ := \(key).Volumes}}{{println $path}}{{end}}"]
    var volumes: [ImageReference: [String]] = [:]
    for base in Set(job.bases) { volumes[base] = try? await store.lines(of: listing + ["\(base)"]) }
    guard let step = job.dockerfile?.firstStepInVolume(ofBases: volumes),
      let help = try? await store.lines(of: ["build", "--help"]), !help.joined().contains("--compat-volumes")
    else { return }
    Terminal.warn(
      "\(job.place(of: step.line)) runs after VOLUME \(step.volume), and \(program) drops what it changes there, which "
        + "Docker keeps; change the directory before VOLUME or with COPY, or install Buildah 1.37 or Podman 5.2")
  }

  /// - Parameter names: the names of the images in the store.
  private func arguments(of job: BuildJob, in directory: String, names: Set<String>) throws -> [String] {
    // A quiet builder would not print the ids of its stages.
    var flags = job.flags.filter { !["--quiet", "--pull"].contains($0) && !$0.hasPrefix("--progress=") }
    // What a plain `--pull` and its absence mean differs between versions.
    flags.append(job.flags.contains("--pull") ? "--pull=always" : "--pull=missing")
    // Otherwise a failed step or an empty stage leaves a container, which keeps its image from being removed.
    flags.append("--force-rm")
    flags += ["--secret=\(BuildahStore.containerMark)"] + Self.loginFlags
    // Docker's format preserves HEALTHCHECK. The cache is safe with arguments only after `Dockerfile.forBuildah`.
    flags += ["--format=docker", "--layers=\(job.dockerfile != nil || job.arguments.flags.isEmpty)"]
    if let dockerfile = job.dockerfile {
      let text = dockerfile.forBuildah { base in
        let (local, full) = (try? ImageReference("localhost/\(base)"), try? ImageReference(base))
        return names.contains(local?.description ?? "") && !names.contains(full?.description ?? "")
      } content: {
        try? Data(contentsOf: URL(filePath: "\(job.build.context)/\($0)"))
      }
      try text.write(toFile: "\(directory)/Dockerfile", atomically: false, encoding: .utf8)
      flags = flags.filter { !$0.hasPrefix("--file=") } + ["--file=\(directory)/Dockerfile"]
    }
    if let ignored = job.path.map({ "\($0).dockerignore" }), FileManager.default.fileExists(atPath: ignored) {
      flags.append("--ignorefile=\(ignored)")
    }
    return ["build"] + flags + job.arguments.flags + [job.build.context]
  }

  /// Finds syntax that the builder does not know. Its own error would be about an unknown instruction or flag.
  func missingFeature(for job: BuildJob) async throws -> (problem: String, remedy: String)? {
    for (feature, line) in (job.dockerfile?.features ?? []).distinct(by: \.feature) {
      let (step, remedy) =
        switch feature {
        case .heredoc: ("COPY <<END /file\ntext\nEND", "move the text into a file and COPY that")
        case .link: ("COPY --link Dockerfile /file", "leave --link out, which only affects caching")
        }
      // Distributions remove features from a version that has them.
      guard try await accepts(step) == false else { continue }
      return (
        "\(job.place(of: line)) has \(feature.rawValue), which this \(program) does not support",
        "\(remedy), or install a later \(program)"
      )
    }
    return nil
  }

  /// Tries a step in a tiny build. That build fails at a further step, so that it leaves no image.
  /// - Returns: nil if the build did not get as far as the step.
  func accepts(_ step: String, environment: [String: String] = [:]) async throws -> Bool? {
    try await LocalProgram.withTemporaryDirectory { directory in
      let text = "FROM scratch\n\(step)\nCOPY missing /\n"
      try text.write(toFile: "\(directory)/Dockerfile", atomically: false, encoding: .utf8)
      let arguments = ["build", "--layers=false", "--force-rm"] + Self.loginFlags + [directory]
      var isAccepted: Bool?
      _ = try await LocalProgram.read(program, arguments, environment: environment, to: "try a build") { line in
        if line.hasPrefix("STEP "), !line.hasPrefix("STEP 1/") { isAccepted = line.hasPrefix("STEP 3/3") }
      }
      return isAccepted
    }
  }

  /// Prints the builder's lines. A quiet build keeps the last ones instead, to explain a failure.
  private struct HeldOutput {
    let isQuiet: Bool
    var lines: [String] = []

    mutating func show(_ line: Substring) {
      if isQuiet { lines = lines.suffix(49) + [String(line)] } else { Terminal.note(String(line)) }
    }

    func release() { lines.forEach(Terminal.note) }
  }
}
