import ClusterModel
import Containerd
import Foundation
import Sockets
import VolumeStorage

/// The container of one group's standby server. Its id is fixed, so that a daemon finds what an earlier one has left.
struct StandbyContainer: Sendable {
  private static let secretWait = Duration.seconds(10)
  private static let promotionLimit = Duration.seconds(900)
  private static let pollInterval = Duration.milliseconds(20)

  private let databases: ReplicationReconciler.Databases
  private let id: String
  private let path: String

  init(of group: String, _ databases: ReplicationReconciler.Databases) {
    self.databases = databases
    id = "standby-\(group)"
    path = "\(databases.runDirectory)/\(group)"
  }

  /// The container has this directory as `PostgresSettings.standbyDirectory`.
  private var sharedPath: String { "\(path)/run" }
  private var pids: Set<Int32> { databases.runtime.containerStore.pids(in: id) }
  var isRunning: Bool { !pids.isEmpty }

  /// Opens the socket at which the server looks for its primary.
  func listen() throws -> Socket {
    let socket = "\(sharedPath)/.s.PGSQL.5432"
    try makeDirectories()
    unlink(socket)
    let listener = try Socket(AF_UNIX, .stream)
    try listener.bind(to: RawAddress(path: socket))
    try listener.listen()
    // Only root and the container can reach the socket's directory.
    if chmod(socket, 0o666) != 0 { throw SystemError() }
    return listener
  }

  func hasImage(of primary: PostgresServer) async -> Bool { (try? await databases.runtime.image(of: primary)) != nil }

  /// Replaces any earlier container.
  /// - Parameter shares: how many servers share this node's budget for kept log.
  func start(_ server: StandbyServer, following primary: PostgresServer, in directory: ReplicaDirectory, shares: Int)
    async throws
  {
    try await remove()
    var task = ClusterTask(
      id: TaskID(id), serviceID: ServiceID(id), serviceName: server.serviceName, slot: server.slot, revision: 0,
      spec: server.spec)
    task.spec.container.mounts = try await onOwnThread {
      let data = try directory.data(at: primary.directory)
      try data.beginRecovery()
      try makeDirectories()
      let settings = PostgresSettings.ofStandby(
        version: primary.directory.version, keptMegabytes: try data.keptMegabytes(sharedBy: shares))
      let file = "\(sharedPath)/\(PostgresSettings.standbyFile)"
      try Data(settings.utf8).write(to: URL(filePath: file))
      if chmod(file, 0o644) != 0 { throw SystemError() }
      return try server.spec.container.mounts.map { mount in
        guard mount.kind == .volume else { return mount }
        let source = try directory.mountSource(of: primary.directory, subpath: mount.subpath)
        return Mount(kind: .bind, source: source, target: mount.target)
      } + [Mount(kind: .bind, source: sharedPath, target: PostgresSettings.standbyDirectory, readOnly: true)]
    }
    let request = ContainerRequest(container: TaskContainer(task: task, attempt: 0)) { _ in }
    do {
      try await withDeadline(Self.secretWait) { try await databases.secrets.waitForSecrets(of: request.container.task) }
    } catch is DeadlineExceeded {
      throw WALProblem(text: "the standby's node lacks a secret of the service; check that it reaches a manager")
    }
    _ = try await databases.secrets.prepare(request) { inputs in
      try await databases.runtime.startStandby(request.container.task, of: primary, inputs, logDirectory: "\(path)/log")
      return CreatedContainer(address: "", imageCheck: nil, imageDigest: "")
    }
  }

  /// Ends the recovery, which begins a new timeline, and shuts the server down.
  func promote(_ data: PostgresData) async throws {
    try await withDeadline(Self.promotionLimit) {
      try await poll {
        guard let postmaster = Postmaster.find(among: pids) else { return false }
        let isPromoted = data.isPromoted && postmaster.status == .ready
        if !isPromoted { try data.requestPromotion() }
        postmaster.send(isPromoted ? SIGINT : SIGUSR1)
        return isPromoted
      }
      try await poll { data.isShutDown && Postmaster.find(among: pids) == nil }
    }
  }

  /// Removes the container, if there is one. A server that has shut down in order replays less at its next start.
  func remove() async throws {
    if let postmaster = try await onOwnThread({ Postmaster.find(among: pids) }) {
      postmaster.send(SIGINT)
      try? await withDeadline(.seconds(2)) { try await poll { Postmaster(postmaster.pid) == nil } }
    }
    try await databases.runtime.removeStandby(id)
    try? FileManager.default.removeItem(atPath: "\(path)/log")
  }

  /// The server's own message about its failure.
  func complaint() async -> String {
    let lines = await databases.runtime.lastLines(in: "\(path)/log")
    // A server goes on logging while it shuts down.
    return lines.first { $0.contains(/FATAL:|PANIC:/) } ?? lines.suffix(2).joined(separator: " ")
  }

  private func poll(until isDone: @escaping @Sendable () throws -> Bool) async throws {
    while true {
      let wasRunning = isRunning
      if try await onOwnThread(isDone) { return }
      guard wasRunning else { throw WALProblem(text: "the standby server has ended", detail: await complaint()) }
      try await Task.sleep(for: Self.pollInterval)
    }
  }

  private func makeDirectories() throws {
    let files = FileManager.default
    try files.createDirectory(atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    if mkdir(sharedPath, 0o755) != 0, errno != EEXIST { throw SystemError() }
    if chmod(sharedPath, 0o755) != 0 { throw SystemError() }
  }
}
