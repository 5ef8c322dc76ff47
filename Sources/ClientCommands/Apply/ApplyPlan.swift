import ClusterModel
import Manifests
import WarrenAPI
import WarrenProto

/// What files declare beside what there is. Pure.
struct ApplyPlan {
  struct Change {
    /// As the managers would store it, once they have been asked.
    var wanted: ServiceSpec
    /// As it is; nil for one that has to be made.
    var old: ClusterService?
    /// The same, as the managers answered.
    var answer: Warren_V1_Service?

    /// Whether it is so already.
    var isNothing: Bool {
      guard let old, !old.deleting else { return false }
      var same = wanted
      // In whichever case it is written.
      same.name = old.spec.name
      return same == old.spec
    }

    /// What would change, for people.
    func description(tasks: [ClusterTask]) throws -> String {
      guard let old else {
        return "\(wanted.name) is new:\n" + (try SpecFields.declared(wanted)).map { "  \($0)\n" }.joined()
      }
      if isNothing { return "\(old.spec.name) stays as it is.\n" }
      var spec = wanted
      spec.name = old.spec.name
      let lines = try RolloutPlan(of: old, to: spec, force: false).text(tasks: tasks).split(separator: "\n")
      return "\(old.spec.name) changes:\n" + lines.map { "  \($0)\n" }.joined()
    }
  }

  private(set) var changes: [Change]
  let seeds: [LocalPaths.Seed]
  var request = Warren_V1_ApplyServicesRequest()
  /// The managers' answer to a dry run.
  private(set) var preview = Warren_V1_ApplyServicesResponse()

  init(_ set: DocumentSet, seeds: [LocalPaths.Seed] = [], target: DeployTarget) {
    // A service that a profile switches off is still in the file, so --prune keeps it.
    let kept = set.disabledServices.compactMap { target.services[$0]?.service.spec }
    changes = (set.services.map(\.spec) + kept).map {
      Change(wanted: $0, old: target.services[$0.name]?.service, answer: target.services[$0.name]?.answer)
    }
    self.seeds = seeds
    request.changes = changes.map { change in .with { ($0.spec, $0.version) = (change.wanted.wire, change.old?.meta.version ?? 0) } }
    for (index, service) in set.services.enumerated() { request.changes[index].position = service.position }
    request.inactiveServices = set.disabledServices
    request.networks = set.networks.map(\.wire)
    request.volumes = set.volumes.map { volume in .with { ($0.name, $0.labels, $0.options) = (volume.name, volume.labels, volume.options.values) } }
    request.secrets = set.secrets.map { secret in
      .with { ($0.kind, $0.name, $0.labels, $0.data) = (secret.kind.wire, secret.name, secret.labels, .init(secret.data)) }
    }
    let kinds: [ExternalObject.Kind: Warren_V1_ObjectKind] = [.network: .network, .volume: .volume, .secret: .secret, .config: .config]
    request.externals = set.externals.map { external in .with { ($0.kind, $0.name) = (kinds[external.kind] ?? .unspecified, external.name) } }
  }

  /// Empty from a manager of 0.2.0.
  private(set) var findings: [Finding] = []

  /// A stack's record may change although none of its members does.
  var changesAnything: Bool { !request.stack.isEmpty || !preview.changes.isEmpty || !changes.allSatisfy(\.isNothing) }

  /// Where data will live.
  var dataLines: [String] {
    let volumes = preview.volumes.map { volume in
      let options = VolumeOptions(volume.options)
      let node = volume.nodeID.isEmpty ? "the node where it is first used" : "node \(volume.nodeID)"
      return "volume \(volume.name) is on \(options.isShared ? "\(options.type) \(options.device)" : node)"
    }
    return volumes
      + changes.map(\.wanted).flatMap { spec in
        spec.task.writableBinds.filter(\.createsSource).map { "\(spec.name) writes to \($0.source) of its node, and stays on that node" }
      }
  }

  var socketLines: [String] {
    changes.map(\.wanted).flatMap { spec in
      spec.task.container.options.dockerAPIPaths.map { "\(spec.name) gets Warren's read-only Docker API at \($0)" }
    }
  }

  mutating func setPreview(_ preview: Warren_V1_ApplyServicesResponse) throws {
    self.preview = preview
    findings = try preview.findings.map(Finding.init(wire:))
    for (index, service) in zip(changes.indices, preview.services) { changes[index].wanted = try ServiceSpec(wire: service.spec) }
  }
}
