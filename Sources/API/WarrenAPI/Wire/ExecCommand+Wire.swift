package import ClusterModel
import FoundationEssentials
import SwiftProtobuf
package import WarrenProto

extension ExecCommand {
  package init(wire: Warren_V1_ExecStart) {
    self.init(arguments: wire.command)
    env = wire.env
    workingDirectory = wire.workingDirectory
    user = wire.user
    tty = wire.tty
    isDetached = wire.detach
    if wire.port != 0 { port = UInt16(clamping: wire.port) }
    size = wire.hasSize ? TerminalSize(wire: wire.size) : nil
  }

  package func wire(in task: TaskID) -> Warren_V1_ExecStart {
    .with {
      $0.task = task.rawValue
      $0.command = arguments
      $0.env = env
      $0.workingDirectory = workingDirectory
      $0.user = user
      $0.tty = tty
      $0.detach = isDetached
      $0.port = UInt32(port ?? 0)
      if let size { $0.size = size.wire }
    }
  }
}

extension TerminalSize {
  package init(wire: Warren_V1_TerminalSize) {
    self.init(columns: wire.columns, rows: wire.rows)
  }

  package var wire: Warren_V1_TerminalSize {
    .with {
      $0.columns = columns
      $0.rows = rows
    }
  }
}

extension ExecInput {
  /// Returns nil if the message carries no input. Callers skip such a message.
  /// - Throws: `invalidArgument` for a `start` message, which is allowed only at the beginning of the stream.
  package init?(wire: Warren_V1_ExecRequest) throws(WarrenError) {
    switch wire.input {
    case .stdin(let bytes): self = .stdin(Array(bytes))
    case .resize(let size): self = .resize(TerminalSize(wire: size))
    case .stdinClosed(let closed):
      if !closed { return nil }
      self = .stdinClosed
    case .start:
      throw WarrenError(
        .invalidArgument, "start was sent twice; it belongs in the first message only; open another call")
    case nil: return nil
    }
  }

  package var wire: Warren_V1_ExecRequest {
    .with {
      switch self {
      case .stdin(let bytes): $0.stdin = Data(bytes)
      case .resize(let size): $0.resize = size.wire
      case .stdinClosed: $0.stdinClosed = true
      }
    }
  }
}

extension ExecOutput {
  /// Returns nil if the message carries no output. Callers skip such a message.
  package init?(wire: Warren_V1_ExecResponse) {
    switch wire.output {
    case .stdout(let bytes): self = .stdout(Array(bytes))
    case .stderr(let bytes): self = .stderr(Array(bytes))
    case .exitCode(let code): self = .exit(code)
    case nil: return nil
    }
  }

  package var wire: Warren_V1_ExecResponse {
    .with {
      switch self {
      case .stdout(let bytes): $0.stdout = Data(bytes)
      case .stderr(let bytes): $0.stderr = Data(bytes)
      case .exit(let code): $0.exitCode = code
      }
    }
  }
}
