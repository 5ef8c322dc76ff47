/// A record of what a stack contained after one deploy. Each deploy is stored separately from its stack, so that a Raft
/// entry holds one deploy and not the whole history.
package struct StackDeploy: Hashable, Sendable, Identifiable {
  package let id: Identifier<StackDeploy>
  package var meta = Meta()
  package let stack: String
  package let number: UInt64
  /// The number of the deploy to return to if this deploy is rolled back.
  package var previous: UInt64?
  /// If this deploy is a rollback, the number of the deploy that it restored.
  package var restores: UInt64?
  /// Whether Warren created this record for a stack that had no history, from the objects that carry the stack's label.
  package var isAdopted = false
  /// The caller that deployed, in the format of `AuditRecord.caller`. Empty if unknown.
  package var caller = ""
  /// The git commit of the deployed files, followed by `-dirty` if they had changes; empty if unknown.
  package var commit = ""
  /// The objects that differ from the previous deploy.
  package var changes: [ObjectName] = []
  /// The image of each service, by service name.
  package var images: [String: String] = [:]
  /// The digest of each service's image. A service whose image tag is new in this deploy has no entry, because tags are
  /// resolved only after the deploy is stored.
  package var digests: [String: String] = [:]
  /// The image digests that were running just before this deploy. They fill the gaps in the previous deploy's
  /// `digests`, whose new tags were still unresolved when it was stored.
  package var previousDigests: [String: String] = [:]
  /// The services' specs, or none if they exceed `mostSpecBytes`. Secret versions are omitted: `secrets` records those
  /// of the stack's own secrets, and external secrets are never rolled back.
  package var services: [ServiceSpec] = []
  /// `networks`, `secrets` and `volumes` list the objects that the stack owns and its services use.
  package var networks: [ClusterNetwork] = []
  package var secrets: [ClusterSecret] = []
  package var volumes: [String] = []
  /// A copy of the stack's data, taken when `stack update` or `stack rollback --with-data` replaced this deploy.
  package var checkpoint: DataCheckpoint?
  package var unknown = UnknownFields()

  /// The size limit of `services`. The deploy shares one Raft entry with the service objects and their secrets.
  package static let mostSpecBytes = 384 << 10

  package init(stack: String, number: UInt64) {
    id = Self.id(of: stack, number: number)
    self.stack = stack
    self.number = number
  }

  package static func id(of stack: String, number: UInt64) -> ID { ID("\(stack)/\(number)") }

  /// The number of the deploy that this one restores. If it restores none, this deploy's own number.
  package var origin: UInt64 { restores ?? number }

  /// The services, secrets and configs that differ between the two deploys, or that only one of them has. Sorted.
  package func differences(from other: StackDeploy) -> [ObjectName] {
    let earlier = other.digests.merging(previousDigests) { $1 }
    let moved = digests.filter { earlier[$0.key, default: $0.value] != $0.value }.keys
    let images = Set(images.keys).union(other.images.keys).filter { self.images[$0] != other.images[$0] }.union(moved)
    let specs = Set(services).symmetricDifference(other.services).map(\.name)
    let values = Set(secrets.map(\.currentValue)).symmetricDifference(other.secrets.map(\.currentValue))
    let changed = (secrets + other.secrets).filter { values.contains($0.currentValue) }
    return Set(images.union(specs).map { ObjectName(.service, $0) } + changed.map { ObjectName($0.kind, $0.name) })
      .sorted()
  }
}
