import ClusterModel
import Foundation

/// The JSON file in which a node stores the metadata of a volume or a path.
///
/// The record only describes data, and never decides whether the data exists, so a damaged file counts as absent.
struct StoredRecord: Codable, Equatable, Sendable {
  struct Owner: Codable, Equatable, Sendable {
    var serviceID: String
    var serviceName: String
    var slot: Int
    var target: String
    var isSuperseded = false
    var isRenewed = false
  }

  struct Origin: Codable, Equatable, Sendable {
    var project: String
    var path: String
  }

  struct Note: Codable, Equatable, Sendable {
    var kind: UInt8
    var scope: String
    var slot: Int
    var name: String
    var counter: Int64
    var service: String
    var stack: String
    var serviceSlot: Int
    var subpath: String
  }

  /// The format's version, raised only when a key changes its meaning. Readers ignore keys that they do not know.
  private static let currentVersion = 1

  private(set) var version = currentVersion
  var name: String
  var path: String?
  var labels: [String: String]?
  var owner: Owner?
  var origin: Origin?
  /// Nanoseconds since 1970.
  var usedAt: Int64?
  var deletedAt: Int64?
  var isExpendable: Bool?
  /// The mount point of the file system that held `path` at its last use.
  var mountPoint: String?
  /// Whether `path` is the `device` option of a volume that is declared with `o=bind`.
  var isDevice: Bool?
  /// Each `DataKey` under which a task has mounted the data, with the service and slot of that task.
  var keys: [Note]?

  private var notes: [KeyNote] { keys?.compactMap(KeyNote.init) ?? [] }

  mutating func noteUse(by binding: VolumeBinding) {
    noteUse(at: binding.boundAt)
    if binding.note != nil { keys = notes.adding(binding.note).map(Note.init) }
  }

  mutating func noteUse(at time: Timestamp?) {
    usedAt = [usedAt, time?.nanosecondsSinceEpoch].compactMap(\.self).max()
  }

  static func read(_ file: String) -> StoredRecord? {
    let record = decoded(fromFile: file)
    return record?.version == currentVersion ? record : nil
  }

  /// Writes the record, and blocks until it is on the disk.
  func write(to file: String) throws {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    try replaceFile(file, with: encoder.encode(self))
  }

  func copy(_ dataID: String) -> VolumeCopy {
    var copy = VolumeCopy(dataID: dataID, name: name)
    copy.path = path ?? ""
    copy.labels = labels ?? [:]
    copy.notes = notes
    copy.owner = owner.map {
      var owner = ClusterVolume.Owner(
        serviceID: ServiceID($0.serviceID), serviceName: $0.serviceName, slot: $0.slot, target: $0.target)
      owner.isSuperseded = $0.isSuperseded
      owner.isRenewed = $0.isRenewed
      return owner
    }
    copy.origin = origin.map { ClusterVolume.Origin(project: $0.project, path: $0.path) }
    copy.usedAt = usedAt.map(Timestamp.init(nanosecondsSinceEpoch:))
    copy.deletedAt = deletedAt.map(Timestamp.init(nanosecondsSinceEpoch:))
    copy.isExpendable = isExpendable == true
    return copy
  }
}

extension StoredRecord {
  init(_ copy: VolumeCopy) {
    self.init(name: copy.name)
    path = copy.path.isEmpty ? nil : copy.path
    labels = copy.labels.isEmpty ? nil : copy.labels
    owner = copy.owner.map {
      Owner(
        serviceID: $0.serviceID.rawValue, serviceName: $0.serviceName, slot: $0.slot, target: $0.target,
        isSuperseded: $0.isSuperseded, isRenewed: $0.isRenewed)
    }
    origin = copy.origin.map { Origin(project: $0.project, path: $0.path) }
    usedAt = copy.usedAt?.nanosecondsSinceEpoch
    deletedAt = copy.deletedAt?.nanosecondsSinceEpoch
    isExpendable = copy.isExpendable ? true : nil
  }
}

extension StoredRecord.Note {
  fileprivate init(_ note: KeyNote) {
    self.init(
      kind: note.key.kind.rawValue, scope: note.key.scope, slot: note.key.slot, name: note.key.name,
      counter: note.counter.nanosecondsSinceEpoch, service: note.user.service, stack: note.user.stack,
      serviceSlot: note.user.slot, subpath: note.subpath)
  }
}

extension KeyNote {
  fileprivate init?(_ stored: StoredRecord.Note) {
    guard let kind = DataKey.Kind(rawValue: stored.kind) else { return nil }
    self.init(
      DataKey(kind, scope: stored.scope, slot: stored.slot, name: stored.name),
      counter: Timestamp(nanosecondsSinceEpoch: stored.counter),
      user: .init(service: stored.service, stack: stored.stack, slot: stored.serviceSlot))
    subpath = stored.subpath
  }
}
