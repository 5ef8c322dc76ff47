/// A revision of a service starts no task until this revision of the job has completed. Whether the job's current
/// revision has completed is not enough: after a rollback of the job, that is the earlier migration.
package struct AwaitedJob: Hashable, Sendable {
  package var revision: UInt64
  /// Its name. A job that has been deleted has not run either.
  package var job: String
  package var jobRevision: UInt64

  package init(revision: UInt64, job: String, jobRevision: UInt64) {
    self.revision = revision
    self.job = job
    self.jobRevision = jobRevision
  }
}

extension ClusterService {
  /// Whether its current revision still waits for the run of a job.
  package var awaitsJobs: Bool { awaitedJobs.contains { $0.revision == revision } }

  /// Replaces what the current revision waits for.
  package mutating func setAwaitedJobs(_ jobs: [ClusterService]) {
    let revision = revision
    awaitedJobs.removeAll { $0.revision == revision }
    awaitedJobs += jobs.map { AwaitedJob(revision: revision, job: $0.spec.name, jobRevision: $0.revision) }
  }
}
