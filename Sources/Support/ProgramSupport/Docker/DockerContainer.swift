package import ClusterModel
import FoundationEssentials

/// A container of Docker on this machine, from `docker inspect` or from the daemon's files.
/// https://docs.docker.com/reference/api/engine/version/v1.44/#tag/Container/operation/ContainerInspect
package struct DockerContainer: Sendable {
  package struct Mount: Codable, Sendable {
    enum CodingKeys: String, CodingKey {
      case type = "Type", name = "Name", source = "Source", target = "Destination", isWritable = "RW"
    }

    package var type: String
    package var name: String?
    package var source: String?
    package var target: String
    package var isWritable: Bool

    package var volume: String? { type == "volume" ? name : nil }
    package var writtenPath: String? { type == "bind" && isWritable ? source : nil }
    package var isAnonymous: Bool { volume.map { $0.count == 64 && $0.allSatisfy(\.isHexDigit) } ?? false }
  }

  package enum Health: String, Codable, Sendable {
    /// The container has no health check, or does not run.
    case unknown
    case starting, healthy, unhealthy
    /// The container keeps crashing and restarting.
    case restarting

    package var isFailing: Bool { self == .unhealthy || self == .restarting }
  }

  package var id: String
  package var name: String
  /// The ID of the image that the container runs. The tag in `image` may point to another image by now.
  package var imageID: String
  package var image: String
  package var labels: [String: String]
  package var mounts: [Mount]
  package var networks: [String]
  package var ports: [PublishedPort]
  package var isRunning: Bool
  package var isPaused: Bool
  package var health: Health
  package var startedAt: String
  /// Whether the container was started with `--rm`, so that stopping it deletes it and its anonymous volumes.
  package var isRemovedOnStop: Bool
  /// The ID or name of the container whose network namespace this one shares.
  package var networkOwner: String?
  /// The names of the containers that this one reaches with `--link`.
  package var links: [String]
  /// The restart policy, in the form that `docker update --restart` takes.
  package var restartPolicy: String
  /// Whether a user stopped the container. Nil if read from `docker inspect`, which does not report this.
  package var wasStoppedManually: Bool?

  /// The Compose project. Nil for a `docker run` container, even one whose image has Compose's labels.
  package var project: String? {
    let isInherited = labels["com.docker.compose.version"] != nil && labels["com.docker.compose.config-hash"] == nil
    return isInherited ? nil : labels[ServiceSpec.projectLabel]
  }

  /// The stack of a Swarm's task. Nil for any other container, and for a task of `docker service create`.
  package var swarmStack: String? { labels[ServiceSpec.stackLabel] }
  /// The service of a Swarm's task; nil for any other container.
  package var swarmService: String? { labels["com.docker.swarm.service.name"] }

  /// The stack that a takeover moves this container into. A `docker run` container becomes a stack with one service.
  package var stack: String { swarmStack ?? project ?? name.lowercased().replacing(".", with: "-") }
  /// The key of the container's service in the Compose file.
  package var service: String { project == nil ? stack : labels["com.docker.compose.service"] ?? "" }
  package var serviceName: String { swarmService ?? "\(stack)_\(service)" }
  package var number: Int { labels["com.docker.compose.container-number"].flatMap { Int($0) } ?? 1 }
  package var isOneOff: Bool { labels["com.docker.compose.oneoff"] == "True" }
  package var projectDirectory: String? { labels["com.docker.compose.project.working_dir"] }
  /// The absolute paths of the project's Compose files.
  package var composeFiles: [String] { labelledFiles.compactMap(resolve) }
  package var environmentFiles: [String] { items(of: "project.environment_file").compactMap(resolve) }

  /// The keys of the services that this container depends on, with their conditions. Compose 1 records none.
  package var dependencies: [(service: String, condition: String?)] {
    items(of: "depends_on").map { $0.fields(separator: ":").map(String.init) }.map { ($0[0], $0.dropFirst().first) }
  }

  private var labelledFiles: [String] { items(of: "project.config_files") }

  private func items(of label: String) -> [String] {
    labels["com.docker.compose.\(label)", default: ""].split(separator: ",").map(String.init)
  }

  /// Makes a path from a Compose label absolute. Compose 1 records paths as the user typed them, but not the user's
  /// working directory. That directory is inferred from the relative path of the first Compose file, which is normally
  /// in the project directory. If the path does not match the project directory, as with `--project-directory`, the
  /// project directory is used instead.
  private func resolve(_ path: String) -> String? {
    if path.hasPrefix("/") { return path }
    guard let project = projectDirectory, project.hasPrefix("/") else { return nil }
    let base = project.split(separator: "/")
    let first = labelledFiles.first ?? "/"
    var way = first.hasPrefix("/") ? [] : Array(first.split(separator: "/").filter { $0 != "." }.dropLast())
    if !base.reversed().starts(with: way.filter { $0 != ".." }.reversed()) { way = [] }
    let parts = path.split(separator: "/").filter { $0 != "." }
    let shared = zip(way, parts).prefix { $0 == $1 }.count
    var result = Array(base.dropLast(way.dropFirst(shared).count { $0 != ".." }))
    for part in parts.dropFirst(shared) { if part == ".." { _ = result.popLast() } else { result.append(part) } }
    return "/" + result.joined(separator: "/")
  }

  /// Whether Docker starts the container at boot. With the restart policy `always` or `on-failure`, it does so even
  /// after `docker stop`.
  package var startsAtBoot: Bool {
    if restartPolicy == "unless-stopped" { return !(wasStoppedManually ?? !isRunning) }
    return restartPolicy != "no"
  }

  package var hasEverStarted: Bool { !startedAt.hasPrefix("0001-") }

  package var isActive: Bool { isRunning || startsAtBoot }

  /// Reads the output of `docker container inspect`.
  package static func list(_ json: [UInt8]) throws -> [DockerContainer] {
    try JSONDecoder().decode([Document].self, from: Data(json)).map { DockerContainer($0, $0.HostConfig) }
  }

  /// Reads `config.v2.json` and `hostconfig.json`.
  init(config: Data, hostConfig: Data) throws {
    self.init(
      try JSONDecoder().decode(Document.self, from: config), try JSONDecoder().decode(Host.self, from: hostConfig))
  }

  private init(_ document: Document, _ host: Host?) {
    id = document.Id ?? document.ID ?? ""
    name = String(document.Name.trimmingPrefix("/"))
    imageID = document.Image
    image = document.Config.Image ?? ""
    labels = document.Config.Labels ?? [:]
    mounts = (document.Mounts ?? Array((document.MountPoints ?? [:]).values)).sorted { $0.target < $1.target }
    networks = document.NetworkSettings?.Networks?.keys.sorted() ?? []
    isRunning = document.State.Running
    isPaused = document.State.Paused == true
    health = Self.health(of: document)
    startedAt = document.State.StartedAt
    isRemovedOnStop = host?.AutoRemove == true
    networkOwner = host?.NetworkMode?.wholeMatch(of: /container:(.+)/).map { String($0.1) }
    // A link is `/OTHER:/THIS/ALIAS`.
    links = (host?.Links ?? []).map { String($0.dropFirst().prefix { $0 != ":" }) }
    wasStoppedManually = document.HasBeenManuallyStopped
    let policy = host?.RestartPolicy?.Name ?? ""
    let retries = host?.RestartPolicy?.MaximumRetryCount ?? 0
    restartPolicy = policy.isEmpty ? "no" : retries > 0 ? "\(policy):\(retries)" : policy
    ports = (host?.PortBindings ?? [:]).flatMap { port, bindings in
      (bindings ?? []).compactMap { binding in
        UInt16(binding.HostPort ?? "").map {
          PublishedPort(
            hostIP: binding.HostIp ?? "", hostPort: $0, containerPort: 0, transport: port.hasSuffix("udp") ? .udp : .tcp
          )
        }
      }
    }
  }

  private static func health(of document: Document) -> Health {
    let state = document.State
    guard state.Running else { return .unknown }
    // A crash loop often shows as running, so check the uptime. Docker deems a start successful after ten seconds.
    let age = (try? Date("\(state.StartedAt.prefix(19))Z", strategy: .iso8601)).map { -$0.timeIntervalSinceNow }
    let hasJustCrashed = document.RestartCount ?? 0 >= 3 && age ?? .infinity < 10
    let checked = Health(rawValue: state.Health?.Status ?? "") ?? .unknown
    return state.Restarting == true || hasJustCrashed && checked != .healthy ? .restarting : checked
  }

  // The property names are those of Docker's JSON.

  private struct Document: Decodable {
    struct Configuration: Decodable {
      let Image: String?
      let Labels: [String: String]?
    }
    struct Check: Decodable { let Status: String? }
    struct Status: Decodable {
      let Running: Bool
      let Paused: Bool?
      let Restarting: Bool?
      let Health: Check?
      let StartedAt: String
    }
    struct Endpoint: Decodable {}
    struct Settings: Decodable { let Networks: [String: Endpoint]? }

    let Name: String
    let Image: String
    let Config: Configuration
    let State: Status
    let RestartCount: Int?
    let NetworkSettings: Settings?
    // Fields that only `docker inspect` has.
    let Id: String?
    let Mounts: [Mount]?
    let HostConfig: Host?
    // Fields that only the daemon's files have.
    let ID: String?
    let MountPoints: [String: Mount]?
    let HasBeenManuallyStopped: Bool?
  }

  private struct Host: Decodable {
    struct Policy: Decodable {
      let Name: String?
      let MaximumRetryCount: Int?
    }
    struct Binding: Decodable {
      let HostIp: String?
      let HostPort: String?
    }

    let RestartPolicy: Policy?
    let AutoRemove: Bool?
    let NetworkMode: String?
    let Links: [String]?
    let PortBindings: [String: [Binding]?]?
  }
}
