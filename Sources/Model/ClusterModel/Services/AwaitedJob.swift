/// Makes a revision of a service wait for a specific revision of a job, such as a database migration. The service
/// starts no task of `revision` until `jobRevision` has completed.
///
/// The job's revision is recorded because the job may be rolled back. Its current revision would then be an old,
/// completed migration, and the service would start too early.
package struct AwaitedJob: Hashable, Sendable {
  package var revision: UInt64
  /// The job's name. If the job has been deleted, it counts as not having run.
  package var job: String
  package var jobRevision: UInt64

  package init(revision: UInt64, job: String, jobRevision: UInt64) {
    self.revision = revision
    self.job = job
    self.jobRevision = jobRevision
  }
}

extension ClusterService {
  /// Whether the current revision still waits for a job to complete.
  package var awaitsJobs: Bool { awaitedJobs.contains { $0.revision == revision } }

  /// Makes the current revision wait for exactly these jobs, at their current revisions.
  package mutating func setAwaitedJobs(_ jobs: [ClusterService]) {
    let revision = revision
    awaitedJobs.removeAll { $0.revision == revision }
    awaitedJobs += jobs.map { AwaitedJob(revision: revision, job: $0.spec.name, jobRevision: $0.revision) }
  }
}
