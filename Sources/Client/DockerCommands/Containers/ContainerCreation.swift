import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import Takeover
import WarrenAPI
import WarrenProto

/// Creates the service of a container for `docker run` and `docker create`.
struct ContainerCreation {
  enum Purpose {
    /// The service runs the container at once.
    case start
    /// The service's task waits for `docker start`.
    case wait
    /// The service has no replica, and holds a run in the foreground.
    case holdRun
  }

  private var flags: ContainerFlags
  let index: ContainerIndex

  private var client: WarrenClient { index.client }
  private var options: ClientSettings { index.options }

  /// Replaces an image's id, or Compose's name for a build, with a name that the nodes know.
  init(flags: ContainerFlags, index: ContainerIndex) async throws {
    self.flags = flags
    self.index = index
    let text = flags.image
    // Do not ask the nodes for their images unless the text has one of the two forms.
    guard text.wholeMatch(of: /(sha256:)?[0-9a-f]{4,64}|[^\/:]+-[^\/:]+(:latest)?/) != nil else { return }
    let inventory = await ImageInventory(of: index.nodes, index.client)
    let found = inventory.find(text).sorted(on: \.reference)
    guard inventory.copies(of: text).isEmpty, let image = found.first else { return }
    // Nodes may have different images under one name.
    guard (found + inventory.copies(of: image.reference)).allSatisfy({ $0.digest == image.digest }) else {
      throw WarrenError(.invalidArgument, "\(text) may mean several images; name one with 'warren docker tag'")
    }
    self.flags.image = image.reference
    self.flags.pull = .never
  }

  func create(to purpose: Purpose) async throws -> Warren_V1_Service {
    var spec = try flags.spec(among: index.nodes)
    if purpose == .holdRun {
      spec.mode = .replicated(replicas: 0)
      spec.labels[ServiceSpec.oneOffLabel] = "true"
      spec.labels[ServiceSpec.containerNameLabel] = nil
    }
    try await resolveNames(in: &spec.task)
    try await DockerGuard.check(spec, among: index.nodes, client, options)
    try await index.freeName(spec.name)
    if purpose == .wait { try await pullIfNeeded() }
    if purpose != .holdRun, flags.name != nil { try await noteEarlierVolumes(of: spec) }
    var request = Warren_V1_CreateServiceRequest()
    request.spec = spec.wire
    request.noStart = purpose == .wait
    let prepared = try await client.prepared(spec, options.callOptions)
    request.preferredNodeID = try await client.dockerHostNode(options.callOptions)?.rawValue ?? ""
    request.localNodeID = request.preferredNodeID.isEmpty ? prepared.localNodeID : request.preferredNodeID
    request.requestID = newRequestID()
    let answer = try await client.call { [request] in try await $0.createService(request, options: options.callOptions)
    }
    try [Finding](wire: answer.findings).printAboutData()
    return answer.service
  }

  /// Waits until the service's task has started, or waits for its start, and returns that task.
  func awaitTask(of service: Warren_V1_Service) async throws -> TaskID {
    var wait = VerdictWait(for: [service], client, options)
    wait.request.untilStarted = true
    do { try await wait.wait() } catch {
      let tasks = try? await client.allTasks(service: service.id, currentOnly: true, options.callOptions)
      // A task without a node would take its port as soon as that is free.
      let isUnplaced = (error as? WarrenError)?.code != .cancelled && tasks?.allSatisfy(\.nodeID.isEmpty) == true
      if await isRemovedAfterFailure() || isUnplaced {
        try? await remove(service)
      } else {
        await index.abandonStart(of: service, after: error)
      }
      throw error
    }
    let tasks = try await client.allTasks(service: service.id, currentOnly: false, options.callOptions)
    return TaskID(tasks.first?.id ?? service.spec.name)
  }

  /// Whether a container that failed to start is removed. Docker creates none until it has the image.
  private func isRemovedAfterFailure() async -> Bool {
    flags.rm ? true : await ImageInventory(of: index.nodes, client).copies(of: flags.image).isEmpty
  }

  func remove(_ service: Warren_V1_Service) async throws {
    do {
      _ = try await client.delete(service, options.callOptions)
      try await client.waitUntilGone(service, options)
    } catch  where ErrorKind(error) == .notFound {
      // The leader has removed it already.
    }
  }

  private func resolveNames(in task: inout TaskSpec) async throws {
    // If several source containers mount the same target, the last one wins.
    for source in flags.volumesFrom.reversed() {
      try VolumeSharing.share(from: try index.find(source.name), as: source, with: &task)
    }
    if !task.networks.isEmpty {
      Self.resolveNetworks(of: &task, among: try await client.allNetworks(options.callOptions))
    }
    if !task.networkOf.isEmpty {
      let owner = try running(task.networkOf)
      guard owner.task.run == nil else {
        throw WarrenError(
          .failedPrecondition, "\(owner.name) runs in the foreground; to share its network, use -d for it")
      }
      task.networkOf = owner.task.serviceName
    }
    for link in flags.link.map({ $0.split(separator: ":", maxSplits: 1).map(String.init) }) {
      let other = try running(link.first ?? "")
      guard let alias = link.last, alias != other.task.serviceName, let service = index.service(of: other) else {
        continue
      }
      task.container.options.extraHosts.append("\(alias)=\(service.virtualIp)")
    }
  }

  private func running(_ name: String) throws -> ProjectContainer {
    let container = try index.find(name)
    guard container.isAtRest else { return container }
    throw WarrenError(.failedPrecondition, "container \(name) is not running; run 'warren docker start \(name)' first")
  }

  /// Replaces network ids with names. Also binds the published ports to the `host_binding_ipv4` address, if any, of the
  /// task's first non-internal network by name, as Docker does.
  static func resolveNetworks(of task: inout TaskSpec, among networks: [Warren_V1_Network]) {
    for (index, attachment) in task.networks.enumerated() {
      task.networks[index].name = networks.find(attachment.name)?.name ?? attachment.name
    }
    let routed = task.networks.compactMap { networks.find($0.name) }.filter { !$0.internal }
    if let address = routed.sorted(on: \.name).first?.labels[ClusterNetwork.hostAddressLabel] {
      task.bindPorts(to: address)
    }
  }

  /// A task that waits for its start pulls nothing, but a wrong image has to fail now.
  private func pullIfNeeded() async throws {
    let isMissing = await ImageInventory(of: index.nodes, client).copies(of: flags.image).isEmpty
    guard isMissing || flags.pull == .always else { return }
    if flags.pull == .never { throw WarrenError(.notFound, "No such image: \(flags.image); pull or load it first") }
    try await client.pull(flags.image, on: [try index.nodes.imageNode().id], for: [], isQuiet: false, options)
  }

  private func noteEarlierVolumes(of spec: ServiceSpec) async throws {
    let earlier = try await client.allVolumes(options.callOptions).volumes.filter {
      $0.owner.serviceName == spec.name && !$0.owner.renewed
        && spec.task.container.mount(at: $0.owner.target)?.source.isEmpty != false
    }
    guard let volume = earlier.first else { return }
    Terminal.notes([
      "\(spec.name) gets the anonymous volume at \(volume.owner.target) of the container that had its name; "
        + "to start empty, as with Docker, run 'warren docker rm -fv \(spec.name)' and repeat this command"
    ])
  }
}
