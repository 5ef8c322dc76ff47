import ClusterModel
import CommandKit
import Foundation
import WarrenAPI
import WarrenProto

/// What a takeover makes in Warren. Each step can be repeated.
extension TakeoverSite {
  /// - Returns: its name in Warren.
  func load(_ image: TakeoverPlan.Image) async throws -> String {
    var name = image.name
    if let build = image.build {
      let id = image.source.trimmingPrefix("sha256:").prefix(12)
      name = await ImageInventory(of: nodes, client).reference(forBuild: String(id), of: build.repository)
    } else if !name.split(separator: "/").suffix(1).joined().contains(":") {
      name += ":latest"
    }
    try await LocalProgram.withTemporaryDirectory(in: scratch) { directory in
      let archive = try await docker.save(image.source, as: name, in: directory)
      _ = try await client.loadImages(try ArchiveFile(archive), on: node.id.rawValue, options.streamOptions)
    }
    return name
  }

  /// - Returns: nil for a volume that is used where it is.
  func create(_ planned: TakeoverPlan.Volume) async throws -> VolumeSync? {
    var request = planned.record
    request.requestID = newRequestID()
    if !VolumeOptions(request.options).isShared { request.nodeID = node.id.rawValue }
    var volume: Warren_V1_Volume
    if let made = try await client.volumesIfAny(options.callOptions).first(where: { $0.name == request.name }) {
      volume = made
    } else {
      volume = try await client.call { [request] in try await $0.createVolume(request, options: options.callOptions) }
        .volume
    }
    guard let source = planned.source else { return nil }
    if !volume.hasData_p {
      // Only the node makes a volume's directory.
      let empty = "\(scratch)/empty.tar"
      try await LocalProgram.output(
        "tar", ["-cf", empty, "--no-recursion", "-C", source, "."], to: "read \(planned.title)")
      let order = Warren_V1_ImportVolumeRequest.with { $0.name = planned.record.name }
      volume = try await client.importVolume(order, from: try ArchiveFile(empty), options.streamOptions).volume
    }
    return VolumeSync(source: source, destination: try directory(of: volume), title: planned.title)
  }

  func createNetwork(_ name: String) async throws {
    var request = Warren_V1_CreateNetworkRequest()
    request.name = name
    request.requestID = newRequestID()
    _ = try await client.call { [request] in try await $0.createNetwork(request, options: options.callOptions) }
  }
}
