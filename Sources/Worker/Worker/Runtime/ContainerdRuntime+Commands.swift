package import ClusterModel
import Containerd

/// The commands that the worker itself runs in a container: checks and hooks.
extension ContainerdRuntime {
  package func run(_ hook: LifecycleHook, in container: TaskContainer) async throws -> ProbeOutcome {
    var command = ExecCommand(arguments: hook.command)
    command.user = hook.user
    command.workingDirectory = hook.workingDirectory
    command.env = hook.env
    do {
      let output = try await start(command, as: "hook", in: container, isPrivileged: hook.isPrivileged)
      return try await outcome(of: command, output)
    } catch let error as WarrenError where !isAbsence(error) {
      return ProbeOutcome(isSuccess: false, output: ProbeOutcome.line(error.message))
    }
  }

  func start(
    _ command: ExecCommand, as name: String, in container: TaskContainer, isPrivileged: Bool = false
  ) async throws -> AsyncThrowingStream<ExecOutput, any Error> {
    try await containerStore.exec(
      in: container.id, command, input: AsyncStream { $0.finish() }, ownName: name, isPrivileged: isPrivileged)
  }

  /// Waits for the command's end, and keeps only the beginning of its output.
  func outcome(of command: ExecCommand, _ parts: AsyncThrowingStream<ExecOutput, any Error>) async throws
    -> ProbeOutcome
  {
    let program = command.arguments.first ?? ""
    var output: [UInt8] = []
    for try await part in parts {
      switch part {
      case .stdout(let bytes), .stderr(let bytes): output += bytes.prefix(ProbeOutcome.longestOutput - output.count)
      case .exit(0): return ProbeOutcome(isSuccess: true, output: "")
      case .exit(let code):
        let words = ProbeOutcome.line(String(decoding: output, as: UTF8.self))
        let text = words.isEmpty ? "\(program) exited with \(code)" : "exited with \(code): \(words)"
        return ProbeOutcome(isSuccess: false, output: text)
      }
    }
    return ProbeOutcome(isSuccess: false, output: "\(program) ended without an exit code")
  }
}
