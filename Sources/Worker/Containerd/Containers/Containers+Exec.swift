package import ClusterModel
import FoundationEssentials
import Logging
import NIOConcurrencyHelpers
import OCI
import SwiftProtobuf

extension Containers {
  /// Runs a command in a running container.
  /// - Parameter input: the command's stdin, which closes at `.stdinClosed` or at the stream's end.
  /// - Parameter ownName: the name of one of Warren's own commands. If the caller stops reading early, such a command
  ///   is ended with `ProcessTree`. A user's command then only loses its input, its terminal and its output.
  /// - Returns: a stream of the output that ends with `.exit`. The code is 127 if the program is missing, and 126 if it
  ///   cannot be run.
  /// - Throws: `WarrenError` if the container is not running, or the command's user does not exist in it.
  package func exec(
    in id: String, _ command: ExecCommand, input: AsyncStream<ExecInput>, ownName: String? = nil,
    isPrivileged: Bool = false
  ) async throws -> AsyncThrowingStream<ExecOutput, any Error> {
    guard !command.arguments.isEmpty else {
      throw WarrenError(.invalidArgument, "no command to run was given; name a program")
    }
    var process = try await execProcess(id, command)
    if isPrivileged {
      let available = NodeFacts.probe(socketPath: client.socketPath).capabilities
      process.capabilities = .init(try CapabilitySet.resolve(add: ["ALL"], drop: [], available: available))
    }
    let execID = "exec-" + Identifier<ExecCommand>.random().rawValue
    // The directory's name is all that a later daemon knows of the command. A dump has its fixed id for that.
    let name = ownName == Self.dumpID ? execID : [id, execID, ownName ?? ""].joined(separator: "+")
    let exec = ExecProcess(
      containers: self, containerID: id, execID: ownName == Self.dumpID ? Self.dumpID : execID,
      hasTerminal: command.tty, ownName: ownName,
      fifos: try ExecFIFOs(directory: "\(configuration.runDirectory)/exec/\(name)", hasErrorStream: !command.tty))
    if let ownName { ownCommands.withLockedValue { _ = $0.insert("\(id)/\(ownName)") } }
    do {
      // Delay cancellation until the command has started. If nobody reads a starting command's output, all other
      // requests to the container block.
      let streams = try await freezer.whileThawed(id) { [process] in
        try await ContainerdClient.finishing { try await exec.start(process, size: command.size) }
      }
      guard command.isDetached else { return exec.run(streams, input: input) }
      _ = exec.run(streams, input: AsyncStream { $0.finish() })
      return AsyncThrowingStream {
        $0.yield(.exit(0))
        $0.finish()
      }
    } catch {
      await exec.remove()
      if let refusal = error as? ExecRefusal { return refusal.output }
      throw error
    }
  }

  /// Whether one of Warren's own commands runs, or is still being ended.
  package func isRunning(_ ownName: String, in id: String) -> Bool {
    ownCommands.withLockedValue { $0.contains("\(id)/\(ownName)") }
  }

  /// Takes over the commands of an earlier run of the daemon, and removes its FIFOs and image mounts.
  package func cleanUp() {
    let directory = configuration.runDirectory + "/exec"
    for name in fileNames(in: directory) {
      let path = "\(directory)/\(name)"
      let parts = name.fields(separator: "+").map(String.init)
      let hasTerminal = !FileManager.default.fileExists(atPath: path + "/stderr")
      guard parts.count == 3, let fifos = try? ExecFIFOs(directory: path, hasErrorStream: !hasTerminal) else {
        try? FileManager.default.removeItem(atPath: path)
        continue
      }
      let exec = ExecProcess(
        containers: self, containerID: parts[0], execID: parts[1], hasTerminal: hasTerminal,
        ownName: parts[2].isEmpty ? nil : parts[2], fifos: fifos)
      if let own = exec.ownName { ownCommands.withLockedValue { _ = $0.insert("\(parts[0])/\(own)") } }
      Task { await exec.abandon() }
    }
    for name in fileNames(in: configuration.runDirectory) where name.hasPrefix("image-") {
      Self.unmountImage(at: "\(configuration.runDirectory)/\(name)")
    }
  }

  /// The environment with which the container's first process was started, as `KEY=VALUE`.
  package func environment(of id: String) async throws -> [String] {
    try await execProcess(id, ExecCommand(arguments: [])).env
  }

  /// The spec of the container's first process, overridden by the command's settings.
  private func execProcess(_ id: String, _ command: ExecCommand) async throws -> RuntimeSpec.Process {
    let container = try await record(id)
    var process = try JSONDecoder().decode(ProcessOfSpec.self, from: container.spec.value).process
    process.args = command.arguments
    process.terminal = command.tty
    process.consoleSize = command.size.map { .init(height: $0.rows, width: $0.columns) }
    if !command.workingDirectory.isEmpty { process.cwd = command.workingDirectory }
    if !command.user.isEmpty {
      let files = LayeredFiles(try await mounts(of: container.snapshotKey, in: container.snapshotter))
      let users = ImageUsers(passwd: files.text("/etc/passwd"), group: files.text("/etc/group"))
      let resolved = try users.resolve(command.user)
      process.user = resolved.user
      process.env = process.env.merged(with: ["HOME=" + (resolved.home ?? "/")])
    }
    process.env = process.env.merged(with: (command.tty ? ["TERM=xterm"] : []) + command.env)
    return process
  }
}

/// The only part of a `RuntimeSpec` that a command needs. Decoding the rest would slow every health check.
private struct ProcessOfSpec: Decodable {
  let process: RuntimeSpec.Process
}
