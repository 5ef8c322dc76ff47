import ClientKit
import ClusterModel
import CommandKit
import Foundation
import OCI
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
    let before = try await store.images()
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
    if let id { return id }
    held.release()
    let advice = log.refusingRegistry.map { "check the base's name; if it is private, run: \(program) login \($0)" }
    throw outage.explaining(LocalProgram.failure(of: program, to: job.action, advice: advice))
  }

  func save(_ id: String, of job: BuildJob, as name: String, to path: String) async throws {
    try await LocalProgram.run(program, ["push", "--quiet", id, "docker-archive:\(path):\(name)"], to: job.action)
  }

  /// - Parameter names: the names of the images in the store.
  private func arguments(of job: BuildJob, in directory: String, names: Set<String>) throws -> [String] {
    // A quiet builder would not print the ids of its stages.
    var flags = job.flags.filter { !["--quiet", "--pull"].contains($0) && !$0.hasPrefix("--progress=") }
    // What a plain `--pull` and its absence mean differs between versions.
    flags.append(job.flags.contains("--pull") ? "--pull=always" : "--pull=missing")
    // Otherwise a failed step or an empty stage leaves a container, which keeps its image from being removed.
    flags.append("--force-rm")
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

  /// Finds syntax that this version does not know. Its own error would be about an unknown instruction or flag.
  func missingFeature(for job: BuildJob) async throws -> (problem: String, remedy: String)? {
    guard let features = job.dockerfile?.features, !features.isEmpty else { return nil }
    let output = String(decoding: try await LocalProgram.output(program, ["--version"], to: job.action), as: UTF8.self)
    guard let version = output.firstMatch(of: /(\d+)\.(\d+)/) else { return nil }
    let installed = [version.1, version.2].compactMap { Int($0) }
    for (feature, line) in features {
      let (buildah, podman, way) =
        switch feature {
        case .heredoc: ([1, 33], [4, 8], "move the text into a file and COPY that")
        case .link: ([1, 41], [5, 6], "leave --link out, which only affects caching")
        }
      let needed = program == "podman" ? podman : buildah
      guard installed.lexicographicallyPrecedes(needed) else { continue }
      let place = "\(job.path ?? "dockerfile_inline"):\(line)"
      return (
        "\(place) has \(feature.rawValue), which \(program) \(version.0) does not support",
        "\(way), or install \(program) \(needed[0]).\(needed[1]) or later"
      )
    }
    return nil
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
