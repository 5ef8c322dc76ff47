import ClusterModel
import GRPCCore
import GRPCSupport

extension WarrenError {
  /// Converts the error of a call to containerd. `action` is the text that follows "could not" in the message.
  init(_ error: RPCError, action: String, socketPath: String) {
    let code = Code(error.code)
    switch code {
    case .unavailable, .deadlineExceeded:
      self.init(
        code,
        "containerd at \(socketPath) did not answer (could not \(action)): \(error.message); check that it runs, then try again",
        cause: ContainerdUnreachable(code: error.code, cause: error.cause))
    default:
      let message = Self.withoutArguments(error.message)
      self.init(
        code, Self.runtimeRefusal(in: message) ?? "containerd could not \(action): \(message)", cause: error.cause)
    }
  }

  /// Why runc or crun could not create a container, without the prefixes that each layer has added.
  static func runtimeRefusal(in message: String) -> String? {
    let layers = #/OCI runtime create failed: (?:runc create failed: )?(?:unable to start container process: )?/#
    guard let match = message.firstMatch(of: layers) else { return nil }
    let cause = message[match.range.upperBound...].trimmingPrefix("error during container init: ")
    return String(cause.hasSuffix(": unknown") ? cause.dropLast(": unknown".count) : cause)
  }

  /// runc and crun quote a program that they cannot run. If a whole command line was given as the program's name, this
  /// removes the arguments, since viewers can read a task's errors but not its command.
  static func withoutArguments(_ message: String) -> String {
    guard let match = message.firstMatch(of: #/(?:exec: "|executable file `)[^\s"`=]*[\s=]/#) else { return message }
    let cause = ["permission denied", "executable file not found", "no such file or directory"].first {
      message.lowercased().contains($0)
    }
    return "\(message[..<match.range.upperBound])...\": \(cause ?? "it cannot be run"); "
      + "give the program and each argument as items of their own"
  }
}

/// The cause of an error when containerd did not answer. The request may or may not have been carried out.
package struct ContainerdUnreachable: Error, CustomStringConvertible {
  var code: RPCError.Code
  var cause: (any Error)?

  package var description: String { cause.map { "\($0)" } ?? "\(code)" }
}
