/// What a stack consisted of after one deploy. It never changes. It is stored apart from its stack, so that a log entry
/// holds one deploy and not the whole history.
package struct StackDeploy: Hashable, Sendable, Identifiable {
  package let id: Identifier<StackDeploy>
  package var meta = Meta()
  package let stack: String
  package let number: UInt64
  /// Where a rollback from it leads.
  package var previous: UInt64?
  /// The deploy that it returned to, if it is a rollback.
  package var restores: UInt64?
  /// It was read from labels, not deployed.
  package var isAdopted = false
  /// As `AuditRecord.caller`; empty if it is not known.
  package var caller = ""
  /// What differs from the deploy before.
  package var changes: [ObjectName] = []
  /// By service name.
  package var images: [String: String] = [:]
  /// Without the versions of secrets: those of its own are in `secrets`, and external ones are not rolled back.
  /// Empty if they take more than `mostSpecBytes`.
  package var services: [ServiceSpec] = []
  /// The members that its services use.
  package var networks: [ClusterNetwork] = []
  package var secrets: [ClusterSecret] = []
  package var volumes: [String] = []
  package var unknown = UnknownFields()

  /// The same log entry has to hold the services themselves, and their secrets.
  package static let mostSpecBytes = 384 << 10

  package init(stack: String, number: UInt64) {
    id = Self.id(of: stack, number: number)
    self.stack = stack
    self.number = number
  }

  package static func id(of stack: String, number: UInt64) -> ID { ID("\(stack)/\(number)") }

  /// The deploy that first had its content.
  package var origin: UInt64 { restores ?? number }

  /// The services, secrets and configs that differ, or that only one of the two has. Sorted.
  package func differences(from other: StackDeploy) -> [ObjectName] {
    let images = Set(images.keys).union(other.images.keys).filter { self.images[$0] != other.images[$0] }
    let specs = Set(services).symmetricDifference(other.services).map(\.name)
    let values = Set(secrets.map(\.currentValue)).symmetricDifference(other.secrets.map(\.currentValue))
    let changed = (secrets + other.secrets).filter { values.contains($0.currentValue) }
    return Set(images.union(specs).map { ObjectName(.service, $0) } + changed.map { ObjectName($0.kind, $0.name) })
      .sorted()
  }
}
