import ClientKit
import ClusterModel
import Deploying
import OCI
import WarrenAPI
import WarrenProto

/// Recreates Docker's images, volumes and networks in Warren. Each step can be repeated.
struct TakeoverCopies {
  let site: TakeoverSite

  private var client: WarrenClient { site.client }
  private var options: ClientSettings { site.options }

  /// Loads an image from Docker, and returns its name in Warren.
  func load(_ image: ProjectPlan.Image) async throws -> String {
    let name = try await copy(image)
    if image.build == nil, name == image.name { try await noteOrigin(of: image) }
    return name
  }

  /// If Docker pulled the image from a registry, tells the cluster to check that tag for updates.
  private func noteOrigin(of image: ProjectPlan.Image) async throws {
    let repository = try ImageReference(image.name).name
    let known = try await site.docker.image(image.source)?["RepoDigests"].texts ?? []
    let driver = try await site.docker.run(
      ["info", "--format", "{{json .DriverStatus}}"], to: "ask Docker about itself")
    var request = Warren_V1_FollowImagesRequest.with { $0.references = [image.name] }
    if String(decoding: driver, as: UTF8.self).contains("io.containerd.snapshotter") {
      // The containerd store lists local builds in RepoDigests too, so have the registry confirm the image's id.
      request.ifDigest = image.source
    } else if !known.contains(where: { (try? ImageReference($0))?.name == repository }) {
      return
    }
    do {
      _ = try await client.call { [request] in try await $0.followImages(request, options: options.callOptions) }
    } catch let error as WarrenError where [.notFound, .invalidArgument].contains(error.code) {
      // Ignore the error: the cluster pulled the image itself, or its name has no registry.
    }
  }

  /// Copies an image. If the cluster has a different image under its tag, Docker's image gets another name.
  private func copy(_ image: ProjectPlan.Image) async throws -> String {
    let inventory = await ImageInventory(of: site.nodes, client)
    let id = String(image.source.trimmingPrefix("sha256:").prefix(12))
    if let build = image.build {
      let name = inventory.reference(forBuild: BuildName(repository: build.repository, id: id, for: image.name))
      _ = try await load(image.source, as: name)
      return name
    }
    let known = inventory.copies(of: image.name)
    if known.isEmpty {
      _ = try await load(image.source, as: try ImageReference(image.name).description)
      return image.name
    }
    // Check whether the cluster's tag is already this image. The registry and `docker save` may give one image
    // different digests, so compare with Docker's digests first, and then with the digest of the loaded archive.
    let isSame = known.allSatisfy { image.digests.contains($0.digest) }
    if isSame, known.contains(where: { $0.nodeID == site.node.id.rawValue }) { return image.name }
    let name = "localhost/from-docker:\(id)"
    let loaded = try await load(image.source, as: name)
    guard known.allSatisfy({ $0.digest == loaded.first?.digest }) else { return name }
    _ = try await client.removeImages(loaded, options.callOptions)
    return image.name
  }

  private func load(_ id: String, as name: String) async throws -> [Warren_V1_Image] {
    try await LocalProgram.withTemporaryDirectory(in: site.scratch) { directory in
      let archive = try await site.docker.save(id, as: name, in: directory)
      return try await client.loadImages(try ArchiveFile(archive), on: site.node.id.rawValue, options.streamOptions)
    }
  }

  /// Creates the volume in Warren, and returns the sync that fills it, or nil if the volume is used in place.
  func create(_ planned: ProjectPlan.Volume) async throws -> VolumeSync? {
    var request = planned.record
    request.requestID = newRequestID()
    if !planned.isOnAnyNode { request.nodeID = (planned.node ?? site.node.id).rawValue }
    var volume: Warren_V1_Volume
    if let made = try await client.allVolumes(options.callOptions).volumes.first(where: { $0.name == request.name }) {
      volume = made
    } else {
      volume = try await client.call { [request] in try await $0.createVolume(request, options: options.callOptions) }
        .volume
    }
    guard let source = planned.source else { return nil }
    if !volume.hasData_p {
      // Only the node creates a volume's directory, so import an empty archive to make it do so.
      volume = try await LocalProgram.withTemporaryDirectory { directory in
        let empty = "\(directory)/empty.tar"
        let arguments = ["-cf", empty, "--no-recursion", "-C", directory, "."]
        try await LocalProgram.output("tar", arguments, to: "create \(planned.title)")
        let order = Warren_V1_ImportVolumeRequest.with { $0.name = planned.record.name }
        return try await client.importVolume(order, from: try ArchiveFile(empty), options.streamOptions).volume
      }
    }
    let destination = try site.directory(of: volume, on: planned.node)
    return try site.sync(planned.title, from: source, to: destination, on: planned.node)
  }

  func create(_ network: Warren_V1_CreateNetworkRequest) async throws {
    var request = network
    request.requestID = newRequestID()
    _ = try await client.call { [request] in try await $0.createNetwork(request, options: options.callOptions) }
  }
}
