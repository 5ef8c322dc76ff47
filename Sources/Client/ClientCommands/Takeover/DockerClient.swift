import ClusterModel
import Foundation
import ProgramSupport

/// Runs Docker's own command line against the daemon of this machine, whatever context the user has chosen.
struct DockerClient: Sendable {
  struct Image: Decodable, Sendable {
    enum CodingKeys: String, CodingKey { case id = "Id", bytes = "Size" }

    let id: String
    let bytes: Int64
  }

  let socket: String

  private var host: [String] { ["--host", "unix://\(socket)"] }

  func containers() async throws -> [DockerContainer] {
    let ids = try await lines(["container", "ls", "--all", "--quiet", "--no-trunc"], to: "list Docker's containers")
    if ids.isEmpty { return [] }
    return try await inspect("container", ids, DockerContainer.list).sorted(on: \.name)
  }

  func volumes() async throws -> [DockerVolume] {
    let names = try await lines(["volume", "ls", "--quiet"], to: "list Docker's volumes")
    if names.isEmpty { return [] }
    return try await inspect("volume", names) { try JSONDecoder().decode([DockerVolume].self, from: Data($0)) }
  }

  /// Nil if Docker does not have it.
  func image(_ reference: String) async throws -> Image? {
    try await inspect("image", [reference]) { try JSONDecoder().decode([Image].self, from: Data($0)) }.first
  }

  /// With the containerd image store, `Image.bytes` counts the compressed layers. The history has them unpacked.
  func unpackedBytes(of image: Image) async throws -> Int64 {
    let arguments = ["history", "--human=false", "--format={{.Size}}", image.id]
    let layers = try await lines(arguments, tolerating: [1], to: "measure Docker's images")
    return max(image.bytes, layers.compactMap { Int64($0) }.reduce(0, +))
  }

  /// Whether the owners of files on the disk differ from those that containers see.
  func shiftsOwners() async throws -> Bool {
    let options = try await lines(["info", "--format", "{{json .SecurityOptions}}"], to: "ask Docker about itself")
    return options.contains { $0.contains("name=userns") || $0.contains("name=rootless") }
  }

  /// The paths that a container has added or changed outside its mounts.
  func changedPaths(of container: DockerContainer) async throws -> [String] {
    try await lines(["diff", container.id], to: "list the files of \(container.name)")
      .filter { !$0.hasPrefix("D") }.map { String($0.dropFirst(2)) }
  }

  /// Writes an archive in which the image has this name. `docker save` gives none to an image that is named by its id,
  /// and a tag would change Docker's store. In a tar archive the last entry of a name counts.
  func save(_ id: String, as name: String, in directory: String) async throws -> String {
    let archive = "\(directory)/image.tar"
    let what = "save the image \(name)"
    try await LocalProgram.writeOutput("docker", host + ["save", id], toFile: archive, to: what)
    let manifest = try await LocalProgram.output("tar", ["-xOf", archive, "manifest.json"], to: what)
    guard var entry = (try? JSONSerialization.jsonObject(with: Data(manifest)) as? [[String: Any]])?.first else {
      throw WarrenError(.failedPrecondition, "cannot \(what); Docker's archive lists no image; pull it again")
    }
    entry["RepoTags"] = [name]
    try JSONSerialization.data(withJSONObject: [entry]).write(to: URL(filePath: "\(directory)/manifest.json"))
    try await LocalProgram.output("tar", ["-rf", archive, "-C", directory, "manifest.json"], to: what)
    return archive
  }

  @discardableResult
  func run(_ arguments: [String], tolerating: Set<Int32> = [], to what: String) async throws -> [UInt8] {
    try await LocalProgram.output("docker", host + arguments, tolerating: tolerating, to: what)
  }

  private func lines(_ arguments: [String], tolerating: Set<Int32> = [], to what: String) async throws -> [String] {
    let output = try await run(arguments, tolerating: tolerating, to: what)
    return String(decoding: output, as: UTF8.self).split(separator: "\n").map(String.init)
  }

  /// It exits with 1, and prints the others, when one is gone.
  private func inspect<Object>(
    _ kind: String, _ names: [String], _ decode: ([UInt8]) throws -> [Object]
  ) async throws -> [Object] {
    let output = try await run([kind, "inspect", "--"] + names, tolerating: [1], to: "inspect Docker's \(kind)s")
    do { return try decode(output) } catch {
      throw WarrenError(
        .failedPrecondition, "cannot read what 'docker \(kind) inspect' prints; check that Docker works")
    }
  }
}
