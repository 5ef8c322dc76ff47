/// The objects that one Compose project has deployed.
package struct ClusterStack: Hashable, Sendable, Identifiable {
  /// Its name, as in `ServiceSpec.stackLabel`.
  package let id: Identifier<ClusterStack>
  package var meta = Meta()
  /// Deleted with the stack. Sorted.
  package var members: [ObjectName] = []
  /// Used by its services, and never changed or deleted by the stack. Sorted.
  package var borrowed: [ObjectName] = []
  /// The numbers of the deploys that are kept. The current one is last.
  package var deploys: [UInt64] = []
  /// Those that had failed, or were still staged, when the next one replaced them.
  package var failedDeploys: [UInt64] = []
  /// Former members that its file has since called external. They return if it declares them again.
  package var disowned: [ObjectName] = []
  /// An operation is deleting it, so it cannot be deployed.
  package var deleting = false
  /// By image name: the digest that a pruned service ran, for a rollback that creates the service again.
  package var prunedImages: [String: String] = [:]
  /// The files that a deploy was read from. Never sent to a client.
  package var sealedFiles: [UInt8] = []
  /// The number of that deploy.
  package var filesDeploy: UInt64 = 0
  package var unknown = UnknownFields()

  package static let mostDeploys = 10
  /// The log entry of a deploy has to hold them beside its services and secrets.
  package static let mostFileBytes = 128 << 10

  package init(name: String) { id = Identifier(name) }

  package var name: String { id.rawValue }
}
