import ClusterModel

extension ComposeService {
  /// Reads `x-warren`, which Docker ignores. Its keys are written with underscores, as those of Compose are.
  mutating func readSchedule(of service: DocumentValue) throws {
    guard let entries = try service.entries().first(where: { $0.key == "x-warren" })?.value.fields() else { return }
    let key = { (name: String) in name.replacing("-", with: "_") }
    let known = ServiceField.schedule.map { key($0.name) } + [ComposeBackup.key]
    if let other = entries.first(where: { !known.contains(key($0.key)) }) { throw DocumentError.unknown(other, known) }
    for field in ServiceField.schedule {
      guard let entry = entries.first(where: { key($0.key) == key(field.name) }), case .value(let parse) = field.shape
      else { continue }
      do { try entry.value.text(parse)(&spec) } catch let error as FieldError {
        throw DocumentError(entry.keyPlace, error.message(key))
      }
      // An unset variable must not turn a nightly job into a service that runs at once.
      if spec.schedule == nil { throw entry.value.error("the schedule is empty; give one, or leave the key out") }
    }
  }
}
