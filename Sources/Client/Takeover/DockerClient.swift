import ClientKit
import ClusterModel
import Foundation
import ProgramSupport

/// Runs Docker's own command line against the daemon of one machine, whatever context the user has chosen.
struct DockerClient: Sendable {
  let socket: String
  let root: String
  /// The daemon's machine. The methods that read or write files work only if it is this one.
  var machine = TakeoverHost.local

  /// Fails unless Docker's daemon is running.
  init?(_ installation: DockerInstallation) {
    guard let socket = installation.socket else { return nil }
    self.socket = socket
    root = installation.root
  }

  init(on machine: TakeoverHost, root: String = "") {
    socket = "/run/docker.sock"
    self.root = root
    self.machine = machine
  }

  /// The full path of `docker`, for commands that the user is told to run. Plain `docker` may be a link to Warren.
  static var command: String { LocalProgram.find("docker") ?? "docker" }

  /// The Compose command that the user is told to run. Debian 12 has only `docker-compose`, not the plugin.
  static var composeCommand: String {
    let directories = ["/usr/local/lib", "/usr/local/libexec", "/usr/lib", "/usr/libexec"]
    let hasPlugin = directories.contains { "\($0)/docker/cli-plugins/docker-compose".isExistingPath }
    return (hasPlugin ? nil : LocalProgram.find("docker-compose")) ?? "\(command) compose"
  }

  /// Returns advice on how to keep containers stopped, even after a reboot, without losing any of their data.
  static func adviceToStop(_ names: String) -> String {
    "run '\(command) update --restart=no \(names)' and '\(command) stop \(names)'"
  }

  private var host: [String] { ["--host", "unix://\(socket)"] }

  func server() async throws -> DockerServer {
    var server = DockerServer(volumes: try await volumes(), root: root)
    let (containers, details) = try await inspect("container", try await containerIDs()) {
      (try DockerContainer.list($0), try DockerObject(json: $0).items)
    }
    server.containers = containers.sorted(on: \.name)
    for id in containers.map(\.id) {
      let json = FileManager.default.contents(atPath: "\(root)/containers/\(id)/config.v2.json")
      server.storedConfigs[id] = json.flatMap { try? DockerObject(json: Array($0)) }
    }
    let images = try await objects("image", Set(containers.map(\.imageID)).sorted())
    server.details = (details + images).indexed { $0["Id"].text }
    let networks = try await lines(["network", "ls", "--quiet", "--no-trunc"], to: "list Docker's networks")
    server.networks = try await objects("network", networks).indexed { $0["Name"].text }
    let info = try await info()
    let supports = [
      "MemoryLimit": "mem_limit", "CpuCfsQuota": "cpus", "CPUShares": "cpu_shares", "PidsLimit": "pids_limit",
    ]
    server.discardedLimits = Set(supports.filter { !info[$0.key].flag }.values)
    server.info = info
    return server
  }

  func info() async throws -> DockerObject {
    try DockerObject(json: try await run(["info", "--format", "{{json .}}"], to: "ask Docker about itself"))
  }

  func containers() async throws -> [DockerContainer] {
    try await inspect("container", try await containerIDs(), DockerContainer.list).sorted(on: \.name)
  }

  func volumes() async throws -> [DockerVolume] {
    let names = try await lines(["volume", "ls", "--quiet"], to: "list Docker's volumes")
    return try await inspect("volume", names) { try JSONDecoder().decode([DockerVolume].self, from: Data($0)) }
  }

  /// Inspects an image, or returns nil if Docker does not have it.
  func image(_ reference: String) async throws -> DockerObject? { try await objects("image", [reference]).first }

  /// Sums an image's unpacked layers from its history. With the containerd store, `Size` is the compressed size.
  func unpackedBytes(of image: DockerObject) async throws -> Int64 {
    let arguments = ["history", "--human=false", "--format={{.Size}}", image["Id"].text]
    let layers = try await lines(arguments, tolerating: [1], to: "measure Docker's images")
    return max(image["Size"].number, layers.compactMap { Int64($0) }.reduce(0, +))
  }

  /// The paths that a container has added or changed outside its mounts.
  func changedPaths(of container: DockerContainer) async throws -> [String] {
    try await lines(["diff", container.id], to: "list the files of \(container.name)")
      .filter { !$0.hasPrefix("D") }.map { String($0.dropFirst(2)) }
  }

  /// Reads a file from a container, running or not. Returns nil if the file cannot be copied out.
  func file(_ path: String, of container: DockerContainer, scratch: String) async throws -> [UInt8]? {
    let archive = "\(scratch)/file.tar"
    let what = "read \(path) of \(container.name)"
    let copy = host + ["cp", "--follow-link", "\(container.id):\(path)", "-"]
    guard (try? await LocalProgram.writeOutput("docker", copy, toFile: archive, to: what)) != nil else { return nil }
    return try await LocalProgram.output("tar", ["-xOf", archive], to: what)
  }

  /// Saves an image as an archive, under the name `name`. `docker save` leaves an image unnamed if given its id, and
  /// tagging the image would change Docker's store. So a manifest with the name is appended to the archive, where it
  /// overrides the original manifest.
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
    try await machine.output("docker", host + arguments, tolerating: tolerating, to: what)
  }

  func lines(_ arguments: [String], tolerating: Set<Int32> = [], to what: String) async throws -> [String] {
    try await machine.lines("docker", host + arguments, tolerating: tolerating, to: what)
  }

  private func containerIDs() async throws -> [String] {
    try await lines(["container", "ls", "--all", "--quiet", "--no-trunc"], to: "list Docker's containers")
  }

  private func objects(_ kind: String, _ names: [String]) async throws -> [DockerObject] {
    try await inspect(kind, names) { try DockerObject(json: $0).items }
  }

  /// Runs `docker inspect`. Status 1 is tolerated: it means that an object is gone, and the others are still printed.
  private func inspect<Result>(_ kind: String, _ names: [String], _ decode: ([UInt8]) throws -> Result) async throws
    -> Result
  {
    if names.isEmpty { return try decode(Array("[]".utf8)) }
    let output = try await run([kind, "inspect", "--"] + names, tolerating: [1], to: "inspect Docker's \(kind)s")
    do { return try decode(output) } catch {
      throw WarrenError(
        .failedPrecondition, "cannot read what 'docker \(kind) inspect' prints; check that Docker works")
    }
  }
}
