import ClusterModel
import Glibc
import Sockets
import VolumeStorage

/// Receives one stream of a database's log on the standby's node. pg_receivewal writes the log, and psql asks the
/// server for its position. Both reach the server through a unix socket of this daemon. See docs/design/wal.md.
struct WALReceiver: Sendable {
  private static let connection = "host=/warren/run port=5432 user=warren replication=true"
  private static let markInterval = Duration.milliseconds(400)
  private static let reportInterval = Duration.seconds(1)
  private static let saveInterval = Duration.seconds(10)
  /// How much log may wait for its replay, which a failover waits for. Two cores replay this much in about ten seconds.
  private static let longestLog: Int64 = 1280 << 20
  static let longestLag = Duration.seconds(30)

  let plan: StandbyPlan
  let peers: PeerChannel
  let containers: PostgresContainers
  let directory: ReplicaDirectory
  /// Gets the new log before anything is written to it.
  let begin: @Sendable (ReceivedWAL) -> Void

  /// Runs until the stream breaks.
  /// - Throws: `WALProblem`, or the error of the connection or the disk.
  func run() async throws {
    try await ReplicationLink.run(over: try await peers.connect(to: plan.primary, in: plan, for: .wal)) { link in
      guard case .server(let server, let ticket) = try await ask(.beginStream(epoch: plan.epoch), over: link),
        plan.dataIDs.contains(server.directory.dataID)
      else { throw ReplicationMessage.unexpected }
      let wal = try await directory.beginWAL(of: server)
      begin(wal)
      try await containers.run(for: server, mounts: ["/warren/wal": wal.segmentsPath]) { programs, sockets in
        let listener = try Self.listen(at: "\(sockets)/.s.PGSQL.5432")
        try await firstToEnd(
          { try await relay(from: listener, ticket: ticket, wal) }, { try await receive(wal, programs) },
          { try await report(wal, server, over: link) })
      }
    }
  }

  private func ask(_ message: ReplicationMessage, over link: ReplicationLink) async throws -> ReplicationMessage {
    let answer = try await link.ask(message)
    if case .noStream(let problem) = answer { throw WALProblem(text: problem.clipped(toBytes: 300)) }
    return answer
  }

  private static func listen(at path: String) throws -> Socket {
    let listener = try Socket(AF_UNIX, .stream)
    try listener.bind(to: RawAddress(path: path))
    try listener.listen()
    // Only root and the container can reach the socket's directory.
    if chmod(path, 0o666) != 0 { throw SystemError() }
    return listener
  }

  /// Carries the connections of the two programs. It does not end with them: their exits say better what has happened.
  private func relay(from listener: Socket, ticket: String, _ wal: ReceivedWAL) async throws {
    defer { listener.shutDown() }
    try await withThrowingDiscardingTaskGroup { group in
      for _ in 1...2 {
        let client = try await onOwnThread { try listener.accept() }
        _ = fcntl(client.descriptor, F_SETFD, FD_CLOEXEC)
        group.addTask {
          let server = try await peers.connect(to: plan.primary, in: plan, for: .database)
          try await server.send(Array(ticket.utf8))
          try await PostgresRelay(client: client, server: server.socket).run { request in
            if let position = request.writtenPosition { wal.note(received: position) }
            return request
          }
        }
      }
    }
    try await Task.sleep(for: .seconds(5))
  }

  /// Starts pg_receivewal after psql's first answer. Each later answer then proves that both talk to the same server.
  private func receive(_ wal: ReceivedWAL, _ programs: PostgresPrograms) async throws {
    let (answers, sink) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    do {
      try await firstToEnd(
        { try await mark(wal, programs) { sink.yield() } },
        {
          for await _ in answers { break }
          try await programs.run(
            "pg_receivewal",
            ["--dbname", Self.connection, "--directory", "/warren/wal", "--no-loop", "--no-password", "-s", "1"])
        })
    } catch let problem as WALProblem where !problem.detail.isEmpty {
      throw WALProblem(text: Self.explain(problem, hasBegun: wal.hasBegun), detail: problem.detail)
    }
  }

  /// Keeps asking the server how far it has flushed its log.
  private func mark(_ wal: ReceivedWAL, _ programs: PostgresPrograms, afterEach: () -> Void) async throws {
    let (input, sink) = AsyncStream.makeStream(of: ExecInput.self)
    var askedAt = NodeTime.now
    func ask() {
      askedAt = .now
      sink.yield(.stdin(Array("SHOW synchronous_standby_names;\nIDENTIFY_SYSTEM;\n".utf8)))
    }
    ask()
    var isSetting = true
    let options = ["--no-psqlrc", "--no-password", "--no-align", "--tuples-only", "--set", "ON_ERROR_STOP=1"]
    try await programs.run("psql", options + [Self.connection], input: input) { line in
      defer { isSetting.toggle() }
      if isSetting {
        if line.isEmpty { return }
        throw WALProblem(text: "the server has synchronous standbys; rely on those, and remove 'wal' from its standby")
      }
      // The system's id, the timeline, the position, and no database.
      guard let position = line.split(separator: "|").dropFirst(2).first.flatMap(WALPosition.init(lsn:)) else {
        throw WALProblem(text: "the server did not say how far its log goes; check that it is PostgreSQL")
      }
      wal.note(serverAt: position, askedAt: askedAt)
      afterEach()
      try await Task.sleep(for: Self.markInterval)
      ask()
    }
  }

  private func report(_ wal: ReceivedWAL, _ server: PostgresServer, over link: ReplicationLink) async throws {
    var savedAt = NodeTime.now.uptime
    while true {
      try await Task.sleep(for: Self.reportInterval)
      _ = try await ask(.stream(try await onOwnThread { try state(of: wal) }), over: link)
      guard NodeTime.now.uptime - savedAt >= Self.saveInterval else { continue }
      try await wal.save()
      savedAt = NodeTime.now.uptime
    }
  }

  private func state(of wal: ReceivedWAL) throws -> WALStreamState {
    if try directory.lacksRoomForWAL() { throw WALProblem.noRoom }
    guard wal.hasBegun else { return .starting }
    guard directory.continuesLiveWAL else { return .needsCopy }
    let lags = directory.replica(at: .now)?.walAge.map { $0 > Self.longestLag } ?? true
    return try lags || directory.isReplaySlow(longestLog: Self.longestLog) ? .needsShortening : .current
  }

  private static func explain(_ problem: WALProblem, hasBegun: Bool) -> String {
    func mentions(_ words: String...) -> Bool { words.contains { problem.detail.contains($0) } }
    if problem.text.hasPrefix("the image") { return problem.text }
    if mentions("already been removed") {
      return "the server has removed log before it was sent; raise wal_keep_size, or use a faster link"
    }
    if hasBegun { return "the stream has broken; a new one follows" }
    if mentions("pg_hba.conf", "password") {
      return "the server refuses it; put 'host replication all 127.0.0.1/32 trust' first in pg_hba.conf, and reload"
    }
    if mentions("max_wal_senders", "wal_level") {
      return "the server has no room for it; set wal_level to replica, and leave two of max_wal_senders free"
    }
    if mentions("role", "permission denied") {
      return "the server refuses its user; set POSTGRES_USER to a superuser, or a role with REPLICATION"
    }
    return "the server does not answer on 127.0.0.1; wait until it has started, or add that to listen_addresses"
  }
}
