import ClientKit
import ClusterModel
import CommandKit
import Foundation
import OCI
import Subprocess

/// Builds with Docker. It passes no temporary files, because Docker's snap package has a private `/tmp`.
struct DockerTool: BuildTool {
  let program = "docker"

  func answers() async -> Bool { (try? await LocalProgram.output(program, ["version"], to: "reach Docker")) != nil }

  func has(_ image: ImageReference) async -> Bool { (try? await id(of: "\(image)", to: "find \(image)")) != nil }

  func build(_ job: BuildJob) async throws -> String {
    var environment = job.arguments.environment
    // Turn attestations off: they contain the build time, so with Docker's containerd store every build would get a new
    // image id. Unlike --provenance=false, this variable is harmless to a Docker without buildx.
    environment["BUILDX_NO_DEFAULT_ATTESTATIONS"] = "1"
    // A name of its own, because another build may move the job's name before the id has been read.
    let temporaryName = "localhost/building:\(UUID())"
    let file = job.build.inlineDockerfile == nil ? [] : ["--file=-"]
    let arguments = ["build"] + job.flags + job.arguments.flags + file + ["--tag=\(temporaryName)", job.build.context]
    try await runBuilder(arguments, environment: environment, for: job)
    let id = try await id(of: temporaryName, to: job.action)
    try await LocalProgram.output(program, ["tag", temporaryName, "\(job.name)"], to: job.action)
    try await LocalProgram.output(program, ["rmi", temporaryName], to: job.action)
    return id
  }

  func save(_ id: String, of job: BuildJob, as name: String, to path: String) async throws {
    try await LocalProgram.output(program, ["tag", "sha256:\(id)", name], to: job.action)
    try await LocalProgram.writeOutput(program, ["save", name], toFile: path, to: job.action)
    // Without this name, `docker image prune` removes the image once a later build has taken the job's name.
    if name != "\(job.name)" { try await LocalProgram.output(program, ["rmi", name], to: job.action) }
  }

  private func runBuilder(_ arguments: [String], environment: [String: String], for job: BuildJob) async throws {
    let dockerfile = job.build.inlineDockerfile ?? ""
    let advice = "if a registry refused a base, run: docker login"
    // Docker draws its progress only if it has the terminal to itself.
    if Terminal.Stream.error.isTerminal {
      return try await LocalProgram.run(
        program, arguments, environment: environment, input: .string(dockerfile), to: job.action, advice: advice)
    }
    var outage = BuildOutage()
    let succeeded = try await LocalProgram.read(
      program, arguments, environment: environment, input: .string(dockerfile), to: job.action
    ) { line in
      outage.read(line)
      Terminal.note(String(line))
    }
    if !succeeded { throw outage.explaining(LocalProgram.failure(of: program, to: job.action, advice: advice)) }
  }

  private func id(of name: String, to action: String) async throws -> String {
    let output = try await LocalProgram.output(program, ["image", "inspect", "--format={{.Id}}", name], to: action)
    return String(String(decoding: output, as: UTF8.self).trimmingPrefix("sha256:").prefix(while: \.isHexDigit))
  }
}
