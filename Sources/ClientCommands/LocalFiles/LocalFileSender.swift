import ClusterModel
import CommandKit
import Manifests
import WarrenAPI
import WarrenProto

/// Sends this machine's files to the volumes that stand for relative paths, between a deploy's dry run and its commit.
struct LocalFileSender {
  let client: WarrenClient
  let options: GlobalOptions

  /// Says what `send` would do.
  func preview(_ plan: ApplyPlan, isText: Bool) async throws {
    for copy in LocalCopy.all(in: plan) where !copy.volume.hasData_p {
      guard try copy.firstCopy() != nil, isText else { continue }
      for root in copy.roots {
        Terminal.line(TextTable.singleLine("\(root.path.origin.path) would be copied to volume \(copy.volume.name)"))
      }
    }
  }

  func send(_ plan: ApplyPlan) async throws {
    for seed in plan.seeds { try await fill(plan.preview.volumes.first { $0.name == seed.volume } ?? .init(), seed) }
    let copies = LocalCopy.all(in: plan)
    // One that is too large fails the deploy before anything is sent.
    let seeds = try copies.map { $0.volume.hasData_p ? nil : try $0.firstCopy() }
    for (copy, seed) in zip(copies, seeds) {
      guard let seed else { continue }
      try await fill(copy.volume, seed)
      Terminal.notes(copy.roots.map { "\($0.path.origin.path) was copied to volume \(copy.volume.name)" })
    }
  }

  /// Creates a volume with a copy of paths on this machine, before its first task can find it empty.
  /// - Parameter volume: as the dry run has placed it.
  private func fill(_ volume: Warren_V1_Volume, _ seed: FirstCopy) async throws {
    try await LocalProgram.withTemporaryDirectory { directory in
      let archive = "\(directory)/seed.tar"
      let follow = seed.members.contains { "/\($0)".hasSuffix("/.") } ? [] : ["--dereference"]
      try await LocalProgram.run(
        "tar", ["-C", seed.directory, "-cf", archive] + follow + ["--"] + seed.members, to: "copy \(seed.directory)")
      let create = Warren_V1_CreateVolumeRequest.with {
        $0.name = seed.volume
        $0.labels = volume.labels
        $0.driver = "local"
        if volume.hasOrigin { $0.origin = volume.origin }
        $0.requestID = RequestRecord.ID.random().rawValue
      }
      do {
        _ = try await client.call { try await $0.createVolume(create, options: options.callOptions) }
      } catch let error as WarrenError where error.code == .alreadyExists {}
      let request = Warren_V1_ImportVolumeRequest.with {
        $0.name = seed.volume
        $0.nodeID = volume.nodeID
      }
      _ = try await client.importVolume(request, from: try ArchiveFile(archive), options.streamOptions)
    }
  }
}
