import ClusterModel
import Foundation
import VolumeStorage

/// Runs PostgreSQL's programs from the image of a server, as the owner of its data and within its service's limits.
struct PostgresPrograms: Sendable {
  private static let mostLineBytes = 4096
  private static let keptErrorBytes = 8192

  let server: PostgresServer
  let container: ToolContainer

  /// Runs one program to its end.
  /// - Parameter read: gets each line of the output.
  /// - Throws: `WALProblem`, unless the program exits with 0.
  func run(
    _ program: String, _ arguments: [String], input: AsyncStream<ExecInput> = AsyncStream { $0.finish() },
    read: (String) async throws -> Void = { _ in }
  ) async throws {
    var pending: [UInt8] = []
    var errors: [UInt8] = []
    var code: Int32?
    for try await part in try await container.run(["\(server.programs)/\(program)"] + arguments, input: input) {
      switch part {
      case .stdout(let bytes):
        pending += bytes
        while let end = pending.firstIndex(of: UInt8(ascii: "\n")) {
          try await read(String(decoding: pending[..<end], as: UTF8.self))
          pending.removeSubrange(...end)
        }
        pending = pending.suffix(Self.mostLineBytes)
      case .stderr(let bytes): errors = (errors + bytes).suffix(Self.keptErrorBytes)
      case .exit(let status): code = status
      }
    }
    try Task.checkCancellation()
    if code == 0 { return }
    let text = code == 127 ? "the image lacks \(program); use one that has it" : "\(program) has failed"
    let lines = String(decoding: errors, as: UTF8.self).split(separator: "\n")
    // A server goes on logging while it shuts down.
    let fatal = lines.firstIndex { $0.contains(/FATAL:|PANIC:/) }.map { lines[$0...].prefix(1) }
    throw WALProblem(text: text, detail: ProbeOutcome.line((fatal ?? lines.suffix(4)).joined(separator: " ")))
  }
}

/// Starts containers for `PostgresPrograms`.
struct PostgresContainers: Sendable {
  let runtime: ContainerdRuntime
  /// A directory under /run that nothing else uses.
  let directory: String

  /// - Parameters:
  ///   - mounts: writable host paths, by their paths in the container. An empty source stands for an empty file.
  ///   - body: also gets a directory that is read-only in the container as `/warren/run`. It has the file `empty`.
  func run<Value: Sendable>(
    for server: PostgresServer, mounts: [String: String],
    _ body: (PostgresPrograms, _ directory: String) async throws -> Value
  ) async throws -> Value {
    let own = "\(directory)/\(TaskID.random())"
    let files = FileManager.default
    try files.createDirectory(atPath: own, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    defer { try? files.removeItem(atPath: own) }
    let user = "\(server.directory.uid):\(server.directory.gid)"
    let shared = "\(own)/run"
    try files.createDirectory(
      atPath: shared, withIntermediateDirectories: false, attributes: [.posixPermissions: 0o755])
    // The server needs a name for its user, and the image has none for a user that the Compose file has chosen.
    for (name, text) in ["passwd": "postgres:x:\(user)::/:/bin/false\n", "empty": ""] {
      try Data(text.utf8).write(to: URL(filePath: "\(shared)/\(name)"))
      try files.setAttributes([.posixPermissions: 0o644], ofItemAtPath: "\(shared)/\(name)")
    }
    var request = ToolContainer.Request(
      image: server.image, imageDigest: server.imageDigest, user: user,
      limits: Resources(nanoCPUs: server.nanoCPUs, memoryBytes: server.memoryBytes))
    request.mounts =
      [
        Mount(kind: .bind, source: shared, target: "/warren/run", readOnly: true),
        Mount(kind: .bind, source: "\(shared)/passwd", target: "/etc/passwd", readOnly: true),
      ]
      + mounts.sorted(on: \.key).map { target, source in
        Mount(
          kind: .bind, source: source.isEmpty ? "\(shared)/empty" : source, target: target, readOnly: source.isEmpty)
      }
    return try await runtime.withToolContainer(request, directory: "\(own)/log") { container in
      try await body(PostgresPrograms(server: server, container: container), shared)
    }
  }

  /// Removes the directories that an earlier daemon has left.
  func cleanUp() { try? FileManager.default.removeItem(atPath: directory) }
}
