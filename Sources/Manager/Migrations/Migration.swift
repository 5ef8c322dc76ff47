import ClusterModel
import ClusterStore
import ManagerCore

/// One conversion of stored records. Pure.
///
/// * It finds its work by the records' shape, since an earlier release or leader may have done any part of it.
/// * It writes only shapes that the previous release understands, since that release may lead again after any step.
/// * It starts and stops no task.
struct Migration: Sendable {
  /// One transaction. It reads its objects again, and changes nothing if they are converted or gone.
  struct Step: Sendable {
    /// The object that the step converts, for the log.
    let subject: String
    /// Whether the step is retried until it succeeds. Any other step is skipped if it can never succeed.
    let isRequired: Bool
    let apply: @Sendable (inout StoreTransaction) throws -> Void

    init(
      _ subject: String, isRequired: Bool = false, apply: @escaping @Sendable (inout StoreTransaction) throws -> Void
    ) {
      self.subject = subject
      self.isRequired = isRequired
      self.apply = apply
    }
  }

  let number: UInt32
  let name: String
  private let plan: @Sendable (StoreView, SecretSealer) -> [Step]

  init(_ number: UInt32, _ name: String, steps: @escaping @Sendable (StoreView, SecretSealer) -> [Step]) {
    self.number = number
    self.name = name
    plan = steps
  }

  /// The steps that the store needs. The last one records that the migration is complete.
  func steps(in view: StoreView, sealer: SecretSealer) -> [Step] {
    let finish = Step("the cluster", isRequired: true) { transaction in
      guard var cluster = transaction.view.cluster, cluster.lastMigration < number else { return }
      cluster.lastMigration = number
      try transaction.put(cluster)
    }
    return plan(view, sealer) + [finish]
  }
}
