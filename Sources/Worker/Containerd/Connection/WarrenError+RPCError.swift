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
      self.init(code, "containerd could not \(action): \(error.message)", cause: error.cause)
    }
  }
}

/// The cause of an error when containerd did not answer. The request may or may not have been carried out.
package struct ContainerdUnreachable: Error, CustomStringConvertible {
  var code: RPCError.Code
  var cause: (any Error)?

  package var description: String { cause.map { "\($0)" } ?? "\(code)" }
}
