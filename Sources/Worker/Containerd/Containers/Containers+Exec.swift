package import ClusterModel
import FoundationEssentials
import Logging
import OCI
import SwiftProtobuf

extension Containers {
  /// Runs a command in a running container.
  /// - Parameter input: the command's stdin, which closes at `.stdinClosed` or at the stream's end.
  /// - Parameter leavesNoZombies: whether an aborted command is killed with `ProcessTree`, children first. That leaves
  ///   no zombies, but a script may run one more step before it dies.
  /// - Returns: a stream of the output that ends with `.exit`. The code is 127 if the program is missing, and 126 if it
  ///   cannot be run. If the caller stops reading early, the command and its children are killed with SIGKILL.
  /// - Throws: `WarrenError` if the container is not running, or the command's user does not exist in it.
  package func exec(
    in id: String, _ command: ExecCommand, input: AsyncStream<ExecInput>, leavesNoZombies: Bool = false,
    isPrivileged: Bool = false, isDump: Bool = false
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
    let exec = ExecProcess(
      containers: self, containerID: id, execID: isDump ? Self.dumpID : execID, hasTerminal: command.tty,
      leavesNoZombies: leavesNoZombies,
      fifos: try ExecFIFOs(directory: "\(configuration.runDirectory)/exec/\(execID)", hasErrorStream: !command.tty))
    do {
      // Delay cancellation until the command has started. If nobody reads a starting command's output, all other
      // requests to the container block.
      let streams = try await freezer.whileThawed(id) { [process] in
        try await ContainerdClient.finishing { try await exec.start(process, size: command.size) }
      }
      guard command.isDetached else { return exec.run(streams, input: input) }
      let output = exec.run(streams, input: AsyncStream { $0.finish() })
      // Dropping the stream would kill the command, so a task drains it.
      Task { for try await _ in output {} }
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

  /// Removes the FIFOs and image mounts that an earlier run of the daemon left behind.
  package func cleanUp() {
    let directory = configuration.runDirectory + "/exec"
    try? FileManager.default.removeItem(atPath: directory)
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
