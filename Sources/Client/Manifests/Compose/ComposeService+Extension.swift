import ClusterModel

extension ComposeService {
  /// The service settings that go under `x-warren`, because Compose has no keys for them.
  private static let extensionFields =
    ServiceField.schedule + ServiceField.ingress + ServiceField.health.filter { $0.name != "image-healthcheck" }
    + [ServiceField.dockerLogs]

  /// Reads `x-warren`, which Docker ignores. Its keys are written with underscores, as those of Compose are.
  mutating func readExtension(of service: DocumentValue) throws {
    guard let entries = try service.entriesByKey()["x-warren"]?.value.fields() else { return }
    let key = { (name: String) in name.replacing("-", with: "_") }
    let others = [ComposeBackup.key, ComposeStandby.key, ComposeUpdate.key, "no_copy", "disposable", "public"]
    let known = Self.extensionFields.map { key($0.name) } + others
    if let other = entries.first(where: { !known.contains(key($0.key)) }) { throw DocumentError.unknown(other, known) }
    if let entry = entries.first(where: { key($0.key) == "no_copy" }) {
      spec.uncopiedTargets = try entry.value.texts().map { $0.hasPrefix("/") ? $0.normalisedPath : $0 }
      if let other = spec.uncopiedTargets.first(where: { target in !volumes.contains { $0.mount.target == target } }) {
        throw entry.value.error("the service mounts nothing at \(other); list paths in the container, such as /media")
      }
    }
    spec.isDisposable = try entries.first { $0.key == "disposable" }?.value.flag() ?? false
    if let entry = entries.first(where: { $0.key == "public" }) { try setPublic(entry.value) }
    for field in Self.extensionFields {
      guard let entry = entries.first(where: { key($0.key) == key(field.name) }) else { continue }
      do {
        if case .value(let parse) = field.shape { try entry.value.text(parse)(&spec) }
        if case .flag(let change) = field.shape { try change(entry.value.flag())(&spec) }
        if case .list(let list) = field.shape { for change in try entry.value.texts(list.put) { try change(&spec) } }
      } catch let error as FieldError {
        throw DocumentError(entry.keyPlace, error.message(key))
      }
      // Refuse an empty schedule, or an unset variable would turn a nightly job into a service that starts at once.
      if spec.schedule == nil, ServiceField.schedule.contains(where: { $0.name == field.name }) {
        throw entry.value.error("the schedule is empty; give one, or leave the key out")
      }
    }
  }

  private mutating func setPublic(_ value: DocumentValue) throws {
    let isPublic = try value.flag()
    if !isPublic, spec.task.network == .host {
      throw value.error("'public: false' cannot limit the host's network; leave one of the two out")
    }
    for index in spec.task.ports.indices { spec.task.ports[index].isPublic = isPublic }
  }
}
