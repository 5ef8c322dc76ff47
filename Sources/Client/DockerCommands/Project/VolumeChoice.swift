import ClusterModel
import WarrenProto

/// The volumes that `down --volumes` deletes. As in Compose, one that the file no longer has is kept. Pure.
struct VolumeChoice {
  let stack: String
  /// There is no file, and the whole project goes.
  let takesAll: Bool
  var externals: Set<String> = []
  private var names: Set<String> = []
  private var owners: Set<String> = []

  init(stack: String, takesAll: Bool) {
    self.stack = stack
    self.takesAll = takesAll
  }

  /// Adds the anonymous volumes of these services, and with `named` the others too.
  mutating func add(_ services: [ServiceSpec], named: Bool = true) {
    owners.formUnion(services.map(\.name))
    if named { names.formUnion(services.flatMap(\.task.namedVolumes).map(\.source)) }
  }

  /// False for the copy of a path, whose files are the user's.
  func belongsToStack(_ volume: Warren_V1_Volume) -> Bool {
    guard volume.path.isEmpty, !volume.hasOrigin else { return false }
    guard volume.hasOwner else { return volume.labels[ServiceSpec.stackLabel] == stack }
    return volume.lastUsers.contains { $0.stack == stack }
  }

  func contains(_ volume: Warren_V1_Volume) -> Bool {
    if takesAll { return true }
    if volume.hasOwner { return owners.contains(volume.owner.serviceName) }
    // A global service has NAME@NODE.
    let name = String(volume.name.prefix { $0 != "@" })
    return names.contains(name) && !externals.contains(name)
  }
}
