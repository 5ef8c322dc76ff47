/// A dependency of one service revision on one job revision, such as a database migration. The service revision starts
/// no task until that job revision has completed.
///
/// Checking the job's current revision would not be enough: after a rollback of the job, its current revision is the
/// earlier migration.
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
