import ClusterModel
import Containerd
import FileCopy
import Foundation
import Sockets
import VolumeStorage
import WarrenAPI
import WarrenProto

/// Looks at the PostgreSQL server of one standby group on its primary's node, and keeps a session to it.
struct PrimaryProbe: Sendable {
  /// A server that answers, and that a standby server can follow.
  struct Server: Sendable {
    var postmaster: Postmaster
    var description: PostgresServer
    var volume: OriginalData
    var data: PostgresData
    var user: String
    /// How far it has flushed its log, and a moment before it was asked.
    var position: WALPosition = 0
    var askedAt = Duration.zero
    var waitsForStandby = false
    /// Whether a commit waits for synchronous standbys by default.
    var commitsWait = true
    var settings: [UnloggedFiles.Entry] = []
  }

  enum Finding: Sendable {
    /// - Parameter isWritten: whether a container that writes to the data has a process.
    case absent(isWritten: Bool)
    case busy(Postmaster?)
    case serving(Server)
    /// - Parameter isCertain: false if the server may only be starting.
    case refusing(String, isCertain: Bool)
  }

  let copies: DataCopier
  private var known: Server?
  private var session: PostgresSession?

  init(copies: DataCopier) { self.copies = copies }

  mutating func look(at plan: StandbyPlan) async -> Finding {
    do { return try await find(in: plan) } catch {
      end()
      switch error {
      case let problem as WALProblem: return .refusing(problem.text, isCertain: false)
      case let error as WarrenError where error.code == .failedPrecondition:
        return .refusing(error.message, isCertain: true)
      default: return .busy(nil)
      }
    }
  }

  mutating func end() {
    session.take()?.end()
    known = nil
  }

  private mutating func find(in plan: StandbyPlan) async throws -> Finding {
    if let server = known, let postmaster = try await onOwnThread({ Postmaster(server.postmaster.pid) }) {
      guard postmaster.status == .ready else {
        end()
        return .busy(postmaster)
      }
      return .serving(try await ask(server, plan))
    }
    end()
    try await copies.waitForAdoption()
    var isWritten = false
    for volume in plan.volumes where volume.shared == nil {
      for container in await copies.writers(of: volume).sorted() {
        let pids = copies.containers.pids(in: container)
        isWritten = isWritten || !pids.isEmpty
        guard let postmaster = try await onOwnThread({ Postmaster.find(among: pids) }) else { continue }
        if [.starting, .stopping].contains(postmaster.status) { return .busy(postmaster) }
        guard let server = try await describe(postmaster, in: container, on: volume, plan) else { continue }
        return .serving(try await ask(server, plan))
      }
    }
    return .absent(isWritten: isWritten)
  }

  private func describe(_ postmaster: Postmaster, in container: String, on record: ClusterVolume, _ plan: StandbyPlan)
    async throws -> Server?
  {
    let volume = try await copies.locate(CopiedData(record))
    let found = try await onOwnThread {
      try postmaster.describe(in: volume, id: record.dataID, isOnlyMember: plan.volumes.count == 1)
        .map { ($0, try PostgresData($0.directory, in: volume)) }
    }
    guard case (var description, let data)? = found else { return nil }
    let task = try ClusterTask(wire: Warren_V1_Task(serializedBytes: try await copies.containers.memo(of: container)))
    guard task.spec.container.hasOwnDev else {
      throw WarrenError(.failedPrecondition, "the server mounts its node's /dev; remove that, or set 'wal: false'")
    }
    description.image = task.spec.container.image
    description.imageDigest = task.status.imageDigest
    let user = try await user(in: container)
    return Server(postmaster: postmaster, description: description, volume: volume, data: data, user: user)
  }

  private mutating func ask(_ old: Server, _ plan: StandbyPlan) async throws -> Server {
    let (server, session) = try await onOwnThread { [session] in
      let id = old.description.directory.dataID
      let now = try old.postmaster.describe(in: old.volume, id: id, isOnlyMember: plan.volumes.count == 1)
      guard now?.directory == old.description.directory else { throw CancellationError() }
      let session = try session ?? Self.openSession(to: old)
      return (try Self.read(old, over: session), session)
    }
    known = server
    self.session = session
    return server
  }

  private static func read(_ old: Server, over session: PostgresSession) throws -> Server {
    var server = old
    let standbys = try session.show("synchronous_standby_names")
    server.waitsForStandby = standbys == PostgresSettings.standbyName
    guard standbys.isEmpty || server.waitsForStandby else {
      throw WarrenError(
        .failedPrecondition, "the server has synchronous standbys of its own; rely on those, and set 'wal: false'")
    }
    server.commitsWait = !["off", "local"].contains(try session.show("synchronous_commit"))
    server.askedAt = NodeTime.now.uptime
    // The system's id, the timeline, the position, and no database.
    server.position = try session.ask("IDENTIFY_SYSTEM").dropFirst(2).first.flatMap(WALPosition.init(lsn:)) ?? .max
    server.settings = (try? UnloggedFiles(of: server.data).settings()) ?? old.settings
    // Without the line the server streams all the same, and the proof says what it lacks.
    if server.settings != old.settings { try? server.postmaster.includeSettings(in: server.data) }
    return server
  }

  private static func openSession(to server: Server) throws -> PostgresSession {
    do {
      return try PostgresSession(
        over: try PostgresSession.connect(to: server.postmaster), .startup(user: server.user, as: "warren"))
    } catch let failure as PostgresSession.Failure where failure.isOfAccess {
      throw WALProblem(
        text: "the server refuses it; put 'host replication all 127.0.0.1/32 trust' first in pg_hba.conf and reload, "
          + "and check that POSTGRES_USER is a superuser")
    } catch let failure as PostgresSession.Failure where !failure.isPassing {
      throw WALProblem(
        text: "the server has no room for it; set wal_level to replica, and leave two of max_wal_senders free")
    } catch is SystemError {
      throw WALProblem(
        text: "the server does not answer on 127.0.0.1; wait until it has started, or add that to listen_addresses")
    }
  }

  /// The superuser, by the variables of the official image.
  private func user(in container: String) async throws -> String {
    let environment = try await copies.containers.environment(of: container).map(\.keyAndValue)
    func value(_ key: String) -> String? { environment.last { $0.key == key && $0.value != "" }?.value }
    var user = value("POSTGRES_USER")
    if user == nil, let file = value("POSTGRES_USER_FILE") {
      try? await copies.containers.withRoot(of: container) { descriptor in
        let root = try FileRoot(descriptor: descriptor, ofContainer: container)
        user = try await onOwnThread { String(try root.text(ofFile: file, atMost: 64).prefix { !$0.isNewline }) }
      }
    }
    return (user ?? value("PGUSER") ?? "postgres").clipped(toBytes: 63)
  }
}

extension PrimaryProbe.Server {
  /// Makes sure that each new commit waits for the standby. Only the server's checkpointer turns that on, so a finished
  /// checkpoint shows that it has read the setting. Blocks.
  /// - Returns: a position at or after each commit that did not wait.
  /// - Throws: `WALProblem` if the owner has to change something.
  func positionAfterBarrier() throws -> WALPosition {
    let deadline = NodeTime.now.uptime + CommitMode.patience
    do {
      while true {
        let socket = try PostgresSession.connect(to: postmaster)
        let session = try PostgresSession(over: socket, .startup(user: user, as: "warren", database: "postgres"))
        defer { session.end() }
        if try session.show("synchronous_standby_names") == PostgresSettings.standbyName {
          socket.setTimeout(seconds: 900)
          try session.ask("SET statement_timeout = 0; CHECKPOINT")
          let position = try session.ask("SELECT pg_catalog.pg_current_wal_flush_lsn()").first
          return position.flatMap(WALPosition.init(lsn:)) ?? .max
        }
        if NodeTime.now.uptime > deadline { throw WALProblem.settingIsIgnored }
        usleep(100_000)
      }
    } catch let failure as PostgresSession.Failure where failure.isOfAccess || failure.code == "3D000" {
      throw WALProblem(
        text: "the server refuses Warren's checkpoint; keep the database postgres, put "
          + "'host postgres all 127.0.0.1/32 trust' first in pg_hba.conf, and reload")
    }
  }
}

extension WALProblem {
  static let settingIsIgnored = WALProblem(
    text: "the server ignores Warren's setting; begin its configuration file with \"\(PostgresSettings.include)\", "
      + "and set synchronous_standby_names nowhere")
}

extension ContainerSpec {
  /// Whether `/dev` is the container's own tmpfs, where Warren may write.
  var hasOwnDev: Bool { mount(at: "/dev") == nil }
}

extension DataCopier {
  /// The containers that can write to the volume or path.
  fileprivate func writers(of volume: ClusterVolume) async -> Set<String> {
    guard let path = volume.hostPath ?? store.dataPath(of: volume.dataID) else { return [] }
    let real = await store.realPath(path)
    return Set(users.withLockedValue { $0.writers(of: [real]) })
  }
}
