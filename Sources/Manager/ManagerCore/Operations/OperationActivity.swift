package import ClusterModel
package import ClusterStore
import NIOConcurrencyHelpers

package struct CopyProgress: Sendable, Equatable {
  /// The current step as shown to the user, such as `copying pgdata`.
  package var step: String
  package var doneBytes: Int64 = 0
  /// The estimated total; 0 if it is not known.
  package var totalBytes: Int64 = 0

  package init(_ step: String, done: Int64 = 0, of total: Int64 = 0) {
    self.step = step
    doneBytes = done
    totalBytes = total
  }
}

/// The store before and after a dry run of a Compose file's deploy. The plan is kept only in memory, so nothing from
/// the file is stored if the rehearsal of the update fails.
package typealias FilePlan = (basis: StoreView, planned: StoreView, mountChanges: [MountChange])

/// In-memory state that the leader's operations share with API calls. This state changes too often to go into the Raft
/// log.
package final class OperationActivity: Sendable {
  /// The body of an operation that reads its input, such as an archive, from a client's call that is still open.
  package typealias Upload = @Sendable (OperationContext) async throws -> Void

  /// A client's expiring request to keep the services that use a volume stopped.
  private struct Lease {
    let volume: String
    let duration: Duration
    var idle = Duration.zero
  }

  private struct State {
    var progress: [OperationID: CopyProgress] = [:]
    var uploads: [OperationID: Upload] = [:]
    var plans: [OperationID: FilePlan] = [:]
    var leases: [String: Lease] = [:]
    /// The result of each export. If several clients share an export, it succeeds as soon as one of them succeeds.
    var exportResults: [OperationID: ClusterOperation.State] = [:]
  }

  private let state = NIOLockedValueBox(State())

  package init() {}

  package func progress(of id: OperationID) -> CopyProgress? { state.withLockedValue { $0.progress[id] } }

  package func report(_ progress: CopyProgress?, of id: OperationID) {
    state.withLockedValue { $0.progress[id] = progress }
  }

  package func offer(_ upload: Upload?, for id: OperationID) { state.withLockedValue { $0.uploads[id] = upload } }

  package func takeUpload(for id: OperationID) -> Upload? {
    state.withLockedValue { $0.uploads.removeValue(forKey: id) }
  }

  package func keep(_ plan: FilePlan?, for id: OperationID) { state.withLockedValue { $0.plans[id] = plan } }

  package func takePlan(for id: OperationID) -> FilePlan? { state.withLockedValue { $0.plans.removeValue(forKey: id) } }

  package func grantLease(_ id: String, on volume: String, for duration: Duration) {
    state.withLockedValue { $0.leases[id] = Lease(volume: volume, duration: duration) }
  }

  /// - Returns: false if the lease has expired.
  @discardableResult
  package func renewLease(_ id: String) -> Bool {
    state.withLockedValue { state in
      state.leases[id]?.idle = .zero
      return state.leases[id] != nil
    }
  }

  package func releaseLease(_ id: String) { state.withLockedValue { $0.leases[id] = nil } }

  package func hasLeases(on volume: String) -> Bool {
    state.withLockedValue { $0.leases.values.contains { $0.volume == volume } }
  }

  /// Adds `time` to the idle time of a volume's leases, and drops the leases that expire.
  package func ageLeases(on volume: String, by time: Duration) {
    state.withLockedValue { state in
      for (id, var lease) in state.leases where lease.volume == volume {
        lease.idle += time
        state.leases[id] = lease.idle < lease.duration ? lease : nil
      }
    }
  }

  package func recordExport(_ id: OperationID, as result: ClusterOperation.State) {
    state.withLockedValue { if $0.exportResults[id] != .succeeded { $0.exportResults[id] = result } }
  }

  package func exportResult(of id: OperationID) -> ClusterOperation.State? {
    state.withLockedValue { $0.exportResults[id] }
  }

  func forget(_ id: OperationID) {
    state.withLockedValue { state in
      state.progress[id] = nil
      state.exportResults[id] = nil
    }
  }
}
