import ClusterModel
import ClusterStore
import DataRules
import ManagerCore

/// The data that a stack's owner keeps out of the copies for rehearsals and rollbacks. Warren never adds to it.
struct UncopiedData {
  /// Why each record is left out.
  private(set) var reasons: [VolumeID: String] = [:]

  /// - Parameter names: the volumes and paths that the command leaves out.
  init(ofStack stack: String, naming names: [String] = [], in view: StoreView) {
    let resolver = MountResolver(view)
    let down = view.downSpecs(ofStack: stack).map { ClusterService(id: ServiceID($0.name), spec: $0) }
    for service in view.services(ofStack: stack) + down {
      for data in resolver.data(of: service) {
        if data.record.isNamed(among: names, inStack: stack) { reasons[data.record.id] = "--no-copy names it" }
        if service.spec.uncopiedTargets.contains(data.target) { reasons[data.record.id] = "it is in 'no_copy'" }
      }
    }
    for id in BackupCoverage(view).optedOut { reasons[id] = "it has 'backup: false'" }
  }

  /// Refuses a name that is none of the records. Ignoring a mistyped one could replace the data that was meant.
  static func require(_ names: [String], among records: [ClusterVolume], ofStack stack: String) throws(WarrenError) {
    guard let unknown = names.first(where: { name in !records.contains { $0.isNamed(among: [name], inStack: stack) } })
    else { return }
    throw WarrenError(
      .invalidArgument,
      "\(unknown.quoted) is no volume or path that stack \(stack) writes to; nothing was changed; "
        + "use one of: \(records.map(\.pathOrName).distinct(by: \.self).abridgedList)")
  }

  /// How to leave out the largest of the volumes and paths that did not fit; nil for any other error.
  /// - Parameter error: a node's refusal, which lists them with their sizes, from the largest down.
  static func advice(after error: WarrenError, in update: StackUpdate, ofStack stack: String, in view: StoreView)
    -> String?
  {
    guard error.code == .resourceExhausted else { return nil }
    let resolver = MountResolver(view)
    let mounts = view.services(ofStack: stack).flatMap { service in resolver.data(of: service).map { (service, $0) } }
    guard let (service, data) = mounts.first(where: { error.message.contains("copy of \($1.record.pathOrName) (") })
    else { return nil }
    let name = data.record.pathOrName
    let always =
      "to leave \(name) out of every update's copy, add 'x-warren: {no_copy: [\(data.target)]}' to service "
      + "\(service.spec.name), and deploy"
    guard update.source == .tags else { return always }
    let isWhole = update.services.count == view.services(ofStack: stack).count
    let words =
      [stack] + (isWhole ? [] : update.services) + (update.uncopied + [name]).map { "--no-copy \($0.shellWord)" }
    return "\(always); to leave it out this once, run: warren stack update \(words.joined(separator: " "))"
  }
}

extension ClusterVolume {
  var pathOrName: String { hostPath ?? name }

  /// Whether the user may mean this record: by its path on the node or in the Compose file, or by its volume's name.
  func isNamed(among names: [String], inStack stack: String) -> Bool {
    names.contains { text in
      if text.hasPrefix("/") { return hostPath == text.normalisedPath }
      let path = text.hasSuffix("/") ? String(text.dropLast()) : text
      return [text, "\(stack)_\(text)"].contains(name) || [path, "./\(path)"].contains(origin?.path)
    }
  }
}
