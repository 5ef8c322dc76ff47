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
    /// Its tasks are replaced whatever the spec says: on request, or for a pulled image.
    var isForced = false

    /// Whether it is so already.
    var isNothing: Bool {
      guard let old, !old.deleting, !isForced else { return false }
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
      let lines = try RolloutPlan(of: old, to: spec, force: isForced).text(tasks: tasks)
        .split(separator: "\n")
      return "\(old.spec.name) changes:\n" + lines.map { "  \($0)\n" }.joined()
    }
  }

  private(set) var changes: [Change]
  let seeds: [FirstCopy]
  /// The relative paths that the managers decide on.
  private(set) var paths: [RelativePath] = []
  var request = Warren_V1_ApplyServicesRequest()
  /// The managers' answer to a dry run.
  private(set) var preview = Warren_V1_ApplyServicesResponse()

  init(_ set: DocumentSet, seeds: [FirstCopy] = [], target: DeployTarget) {
    // A service that a profile switches off is still in the file, so --prune keeps it.
    let kept = set.disabledServices.compactMap { target.services[$0]?.service.spec }
    changes = (set.services.map(\.spec) + kept).map {
      Change(wanted: $0, old: target.services[$0.name]?.service, answer: target.services[$0.name]?.answer)
    }
    self.seeds = seeds
    request.changes = changes.map { change in .with { ($0.spec, $0.version) = (change.wanted.wire, change.old?.meta.version ?? 0) } }
    for (index, service) in set.services.enumerated() { request.changes[index].position = service.position }
    request.inactiveServices = set.disabledServices
    request.localNodeID = target.localNode?.rawValue ?? ""
    request.explicitVolumeNames = set.explicitVolumeNames
    request.networks = set.networks.map(\.wire)
    request.volumes = set.volumes.map { volume in .with { ($0.name, $0.labels, $0.options) = (volume.name, volume.labels, volume.options.values) } }
    request.secrets = set.secrets.map { secret in
      .with { ($0.kind, $0.name, $0.labels, $0.data) = (secret.kind.wire, secret.name, secret.labels, .init(secret.data)) }
    }
    let kinds: [ExternalObject.Kind: Warren_V1_ObjectKind] = [.network: .network, .volume: .volume, .secret: .secret, .config: .config]
    request.externals = set.externals.map { external in .with { ($0.kind, $0.name) = (kinds[external.kind] ?? .unspecified, external.name) } }
  }

  /// - Parameter useLocal: the sources for which this machine's files win.
  mutating func add(_ paths: [RelativePath], useLocal: [String]) {
    self.paths = paths
    for path in paths {
      request.changes[path.service].relativeMounts.append(
        .with {
          $0.target = path.mount.target
          $0.origin = path.origin.wire
          $0.file = path.isFile
          $0.hasContent_p = path.hasContent
          $0.useLocal = useLocal.contains(where: path.mount.source.isWithin)
        })
    }
  }

  /// The request once the files have been sent. The preview may have made an empty copy a file, and since that copy is
  /// no longer empty, the commit has to ask for it.
  var commit: Warren_V1_ApplyServicesRequest {
    var request = request
    for path in preview.resolvedPaths where path.volume.path.isEmpty && path.volume.hasData_p && !path.subpath.isEmpty {
      guard let service = request.changes.firstIndex(where: { $0.spec.name == path.serviceName }),
        let index = request.changes[service].relativeMounts.firstIndex(where: { $0.target == path.target && $0.file })
      else { continue }
      request.changes[service].relativeMounts[index].useLocal = true
    }
    return request
  }

  /// Empty from a manager of 0.2.0.
  private(set) var findings: [Finding] = []

  /// The records of a stack and of data may change although no service does.
  var changesAnything: Bool {
    !request.stack.isEmpty || !preview.changes.isEmpty || !changes.allSatisfy(\.isNothing) || !paths.isEmpty
      || findings.contains(where: \.isAboutData)
  }

  /// The preview's warnings, without those that repeat a finding about data for older clients.
  var otherWarnings: [String] {
    let texts = Set(findings.filter(\.isAboutData).flatMap { [$0.text, "\($0.position): \($0.text)"] })
    return preview.warnings.filter { !texts.contains($0) }
  }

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
    for (index, service) in zip(changes.indices, preview.services) {
      changes[index].wanted = try ServiceSpec(wire: service.spec)
      let wasPulled = changes[index].old?.pulledDigest.isEmpty == false
      changes[index].isForced = request.changes[index].recreate || wasPulled && service.pulledDigest.isEmpty
    }
  }
}
