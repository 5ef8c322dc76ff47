import ClusterModel
import Logging
import NIOConcurrencyHelpers
import VolumeStorage

/// Keeps one `WALReceiver` running for each standby on this node that asks for one.
actor WALStreams {
  private struct Stream {
    var plan: StandbyPlan
    var task: Task<Void, Never>?
    var due = Duration.zero
    /// Each stream that begins costs a copy, which freezes the database.
    var backoff = ExponentialBackoff(.seconds(1)...(.seconds(60)))
    var problem = WALProblem(text: "it is starting")
  }

  /// A stream that has lasted this long resets the back-off.
  private static let stableAfter = Duration.seconds(60)
  /// The delay after an attempt that the primary has declined, which costs next to nothing.
  private static let cheapRetry = Duration.seconds(2)

  private let store: ReplicaStore
  private let peers: PeerChannel
  private let containers: PostgresContainers
  private let logger: Logger
  private var streams: [String: Stream] = [:]
  /// The groups that ask for a stream. `streams` also has those whose last stream is still ending.
  private var wanted: Set<String> = []
  private nonisolated let live = NIOLockedValueBox<[String: ReceivedWAL]>([:])

  init(store: ReplicaStore, peers: PeerChannel, containers: PostgresContainers, logger: Logger) {
    self.store = store
    self.peers = peers
    self.containers = containers
    self.logger = logger
    containers.cleanUp()
  }

  nonisolated var recovery: WALRecovery { WALRecovery(containers: containers) }

  /// The group's replica, which knows the log that is being received.
  nonisolated func directory(of group: String) throws -> ReplicaDirectory {
    var directory = try store.directory(of: group)
    directory.findLiveWAL = { [live] in live.withLockedValue { $0[group] } }
    return directory
  }

  /// - Parameter plans: the plans with this node as the standby.
  func follow(_ plans: [String: StandbyPlan]) {
    for (id, stream) in streams where plans[id]?.continuesStream(of: stream.plan) != true { stream.task?.cancel() }
    streams = streams.filter { plans[$0.key]?.streamsWAL == true || $0.value.task != nil }
    for (id, plan) in plans where plan.streamsWAL { streams[id, default: Stream(plan: plan)].plan = plan }
    wanted = Set(plans.filter(\.value.streamsWAL).keys)
  }

  /// Starts the streams that are due. A promotion starts none, but lets one run on: its primary may still commit.
  func startDue() {
    for (id, stream) in streams where wanted.contains(id) && stream.task == nil && !stream.plan.isPromoting {
      if stream.due <= NodeTime.now.uptime { streams[id]?.task = Task { await receive(stream.plan) } }
    }
  }

  /// Ends the group's stream, and waits until its receiver is gone.
  func stop(_ group: String) async {
    guard let task = streams[group]?.task else { return }
    task.cancel()
    await task.value
  }

  func stopAll() async {
    wanted = []
    for id in streams.keys { await stop(id) }
  }

  /// Why the group's log does not protect its commits now; nil if it does, or if there are none.
  func problem(of group: String, _ replica: Replica?) -> WALProblem? {
    guard wanted.contains(group), let stream = streams[group] else { return nil }
    guard live.withLockedValue({ $0[group] })?.hasBegun == true else {
      return stream.problem.text.isEmpty ? nil : stream.problem
    }
    guard (try? directory(of: group))?.continuesLiveWAL == true else {
      return WALProblem(text: "a new stream has begun, and counts from the next copy")
    }
    if let lag = replica?.walAge, lag <= WALReceiver.longestLag { return nil }
    return WALProblem(text: "the stream lags; check the link between the nodes, and the disk of the standby's node")
  }

  private func receive(_ plan: StandbyPlan) async {
    let start = NodeTime.now.uptime
    var problem = WALProblem(text: "the server has ended the stream; a new one follows")
    do {
      let directory = try directory(of: plan.id)
      if try await onOwnThread({ try directory.lacksRoomForWAL() }) { throw WALProblem.noRoom }
      try await WALReceiver(plan: plan, peers: peers, containers: containers, directory: directory) { [live] wal in
        live.withLockedValue { $0[plan.id] = wal }
      }.run()
    } catch let found as WALProblem {
      problem = found
    } catch is CancellationError {
      // A promotion or a new plan has ended the stream, which is no fault.
      problem = WALProblem(text: "")
    } catch let error as WarrenError where error.code == .notFound {
      problem = WALProblem(text: error.message)
    } catch {
      problem = WALProblem(text: "the stream has ended; a new one follows", detail: store.explain(error).message)
    }
    let wal = live.withLockedValue { $0[plan.id] }
    if let wal { try? await Task { try await store.directory(of: plan.id).endWAL(wal) }.value }
    live.withLockedValue { $0[plan.id] = nil }
    end(plan.id, with: problem, wasCheap: wal == nil, lasted: NodeTime.now.uptime - start)
  }

  private func end(_ group: String, with problem: WALProblem, wasCheap: Bool, lasted: Duration) {
    guard wanted.contains(group), var stream = streams[group] else { return streams[group] = nil }
    if !problem.text.isEmpty, problem != stream.problem {
      logger.warning(
        "wal.not-streaming", metadata: ["group": "\(group)", "error": "\(problem.text)", "detail": "\(problem.detail)"])
    }
    if lasted >= Self.stableAfter { stream.backoff.reset() }
    stream.due = NodeTime.now.uptime + (wasCheap ? Self.cheapRetry : stream.backoff.next())
    stream.problem = problem
    stream.task = nil
    streams[group] = stream
  }
}
