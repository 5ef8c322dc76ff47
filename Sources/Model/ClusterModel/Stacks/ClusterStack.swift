/// The objects that one Compose project has deployed.
package struct ClusterStack: Hashable, Sendable, Identifiable {
  /// The stack's name, as in `ServiceSpec.stackLabel`.
  package let id: Identifier<ClusterStack>
  package var meta = Meta()
  /// The objects that the stack owns, sorted. They are deleted with it.
  package var members: [ObjectName] = []
  /// The external objects that the stack's services use, sorted. The stack never changes or deletes them.
  package var borrowed: [ObjectName] = []
  /// The numbers of the deploys that are kept. The current one is last.
  package var deploys: [UInt64] = []
  /// The deploys that had failed, or were still waiting to be promoted, when the next deploy replaced them.
  package var failedDeploys: [UInt64] = []
  /// Objects that the stack used to own, and that the Compose file now declares as external. The stack owns them again
  /// if the file later defines them.
  package var disowned: [ObjectName] = []
  /// Whether an operation is deleting the stack, in which case the stack cannot be deployed.
  package var deleting = false
  /// The image digests of pruned services, by image name. A rollback needs them to recreate those services.
  package var prunedImages: [String: String] = [:]
  /// The encrypted source files of the deploy `filesDeploy`. This field is cleared before a stack is sent to a client.
  package var sealedFiles: [UInt8] = []
  /// The number of the deploy that `sealedFiles` belong to.
  package var filesDeploy: UInt64 = 0
  /// The last check of each service's image, sorted by service.
  package var imageChecks: [ImageCheck] = []
  /// The services that `compose down` has deleted, and that no deploy has created again. Sorted by name.
  package var downServices: [DownService] = []
  /// The last deploy before the whole stack went down. It and the earlier deploys keep no values of secrets or configs.
  package var downDeploy: UInt64 = 0
  /// Nil unless the last deploy that an administrator made on a node was from a git checkout.
  package var source: StackSource?
  /// Whether `compose up` or a takeover from Docker created the stack. All its services then have Compose's life cycle.
  package var isProject = false
  /// The machines that have deployed the stack or named it, with the latest last: node ids, or else host names.
  package var machines: [String] = []
  package var unknown = UnknownFields()

  package static let mostDeploys = 10
  /// The size limit of the source files, which must fit into one Raft entry with the deploy's services and secrets.
  package static let mostFileBytes = 128 << 10

  package init(name: String) { id = Identifier(name) }

  package var name: String { id.rawValue }
}
