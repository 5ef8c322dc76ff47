import ClientKit
import ClusterModel
import CommandKit
import Foundation
import GRPCCore
import ProgramSupport
import WarrenAPI
import WarrenProto

/// Gives the cluster what Swarm's stacks need besides their volumes, while Swarm serves. Each step can be repeated.
struct SwarmPreparation {
  private let plan: SwarmPlan
  private let site: TakeoverSite

  private var client: WarrenClient { site.client }
  private var options: CallOptions { site.options.callOptions }

  init(_ plan: SwarmPlan, at site: TakeoverSite) {
    self.plan = plan
    self.site = site
  }

  /// Notes in the record what is about to be created. Deletes the copies of an interrupted run whose tasks Swarm has
  /// replaced since.
  func announce(_ volumes: [ProjectPlan.Volume], in record: inout TakeoverRecord) async throws {
    var places: [String: SwarmRecord.Volume] = [:]
    for volume in volumes {
      places[volume.record.name] = .init(name: volume.dockerName, node: volume.node?.rawValue ?? "")
    }
    for copy in record.copies(among: try await site.volumes())
    where places[copy.name] != record.swarm?.volumes[copy.name] {
      _ = try await client.deleteVolume(copy, now: true, options)
    }
    record.volumes.removeAll { places[$0] == nil }
    record.swarm?.volumes = places
    record.swarm?.digests = plan.digests
    record.swarm?.secrets += plan.secrets.keys.map { .init(name: $0.name, isConfig: $0.kind == .config) }
  }

  /// - Returns: the image of each service whose tag no longer means what Swarm runs.
  func run() async throws -> [String: String] {
    for (node, access) in plan.registries { try await access.write(on: site.member(on: node).docker.machine) }
    var pinned: [String: String] = [:]
    for image in plan.images {
      let name = try await pull(image)
      for service in image.services where name != image.name { pinned[service] = name }
    }
    for (node, labels) in plan.labels where !labels.isEmpty {
      let request = Warren_V1_UpdateNodeRequest.with {
        $0.id = node.rawValue
        $0.labels = labels
      }
      _ = try await client.call { try await $0.updateNode(request, options: options) }
    }
    for (secret, value) in plan.secrets {
      let request = Warren_V1_CreateSecretRequest.with {
        $0.kind = (secret.secretKind ?? .secret).wire
        $0.name = secret.name
        $0.data = Data(value)
        $0.requestID = newRequestID()
      }
      _ = try await client.call { try await $0.createSecret(request, options: options) }
    }
    // Other nodes may have an older directory at the same path, from the time when a task ran there.
    for path in plan.paths {
      let request = Warren_V1_AdoptVolumeRequest.with {
        $0.id = "\(path.node):\(path.path)"
        $0.service = path.service
        $0.requestID = newRequestID()
      }
      _ = try await client.call { try await $0.adoptVolume(request, options: options) }
    }
    for service in plan.services { for task in service.tasks { try await hold(task, of: service) } }
    return pinned
  }

  /// Mounts a task's volumes in a container that never starts. Swarm deletes the anonymous volumes of a task that it
  /// removes, unless another container has them.
  private func hold(_ task: SwarmService.Task, of service: SwarmService) async throws {
    let docker = try site.member(on: task.nodeID).docker
    let volumes = task.mounts.compactMap(\.volume)
    let name = "\(service.name).\(task.id).held"
    let what = "hold the volumes of \(service.name)"
    guard !volumes.isEmpty,
      try await docker.lines(["ps", "--all", "--quiet", "--filter=name=\(name)"], to: what).isEmpty
    else { return }
    let mounts = task.mounts.compactMap { mount in mount.volume.map { "--volume=\($0):\(mount.target):nocopy" } }
    let labels = ["--label=\(SwarmSpec.label)=true", "--label=\(ServiceSpec.stackLabel)=\(service.stack ?? "")"]
    let settings = ["--name=\(name)", "--network=none", "--pull=never", "--entrypoint=/held-by-warren"]
    try await docker.run(["create"] + settings + labels + mounts + [task.imageID], to: what)
  }

  /// Pulls the image that Swarm runs. Its tag may have moved on, and a newer image may be unable to read the data.
  /// - Returns: the image's name in Warren.
  private func pull(_ image: SwarmPlan.Image) async throws -> String {
    guard let first = image.nodes.first else { return image.name }
    var name = image.name
    if let digest = image.digest, (try? await pull(name, on: first)) != digest {
      try Task.checkCancellation()
      name = ContainerSpec(image: name).image(pinnedTo: digest)
    }
    try await withThrowingDiscardingTaskGroup { [name] group in
      for node in image.nodes {
        group.addTask {
          do { _ = try await pull(name, on: node) } catch let error as WarrenError {
            let problem = "node \(node) cannot pull \(image.name); \(error.message)"
            guard image.requiredNodes.contains(node) else { return Terminal.warn(problem) }
            throw WarrenError(
              error.code,
              "\(problem); use 'warren registry login', or \(SwarmPlanner.advice(toLoad: image.name, from: node))")
          }
        }
      }
    }
    Terminal.safeNote("✓ Image pulled: \(name)")
    if name != image.name {
      Terminal.warn("\(image.name) no longer means the image that Swarm runs; the next deploy takes the tag's image")
    }
    return name
  }

  /// - Returns: the image's digest.
  private func pull(_ name: String, on node: NodeID) async throws -> String? {
    let request = Warren_V1_PullImageRequest.with {
      $0.reference = name
      $0.nodeID = node.rawValue
    }
    return try await client.stream { stub in
      try await stub.pullImage(request, options: site.options.streamOptions) { response in
        try await response.messages.reduce(String?.none) { $1.hasImage ? $1.image.digest : $0 }
      }
    }
  }
}
