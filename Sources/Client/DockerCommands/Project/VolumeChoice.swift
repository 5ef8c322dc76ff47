import ClusterModel
import WarrenProto

/// The volumes that `down --volumes` deletes. As in Compose, a volume that is no longer in the file is kept. Pure.
struct VolumeChoice {
  let stack: String
  /// Whether to delete all of the stack's volumes. True when the whole project is taken down without a Compose file.
  let takesAll: Bool
  var externals: Set<String> = []
  private var names: Set<String> = []
  private var owners: Set<String> = []

  init(stack: String, takesAll: Bool) {
    self.stack = stack
    self.takesAll = takesAll
  }

  /// Adds the anonymous volumes of these services and, with `named`, their named volumes.
  mutating func add(_ services: [ServiceSpec], named: Bool = true) {
    owners.formUnion(services.map(\.name))
    if named { names.formUnion(services.flatMap(\.task.namedVolumes).map(\.source)) }
  }

  /// Whether the volume belongs to the stack. A volume that holds a copy of a local path does not, because those files
  /// belong to the user.
  func belongsToStack(_ volume: Warren_V1_Volume) -> Bool {
    guard volume.path.isEmpty, !volume.hasOrigin else { return false }
    guard volume.hasOwner else { return volume.labels[ServiceSpec.stackLabel] == stack }
    return volume.lastUsers.contains { $0.stack == stack }
  }

  func contains(_ volume: Warren_V1_Volume) -> Bool {
    if takesAll { return true }
    if volume.hasOwner { return owners.contains(volume.owner.serviceName) }
    // The volumes of a global service are named NAME@NODE.
    let name = String(volume.name.prefix { $0 != "@" })
    return names.contains(name) && !externals.contains(name)
  }
}
