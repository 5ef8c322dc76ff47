import ClusterModel
import GRPCCore

/// A coarse classification of errors, so that commands need not know which layer threw an error.
package enum ErrorKind: Equatable {
  case notFound, conflict, unavailable, other

  package init(_ error: any Error) {
    let code: Int32
    switch error {
    case let error as WarrenError: code = ExitCodes.code(of: error.code)
    case let error as RPCError: code = ExitCodes.code(of: error.code)
    default: code = ExitCodes.failed
    }
    self =
      switch code {
      case ExitCodes.notFound: .notFound
      case ExitCodes.conflict: .conflict
      case ExitCodes.unavailable: .unavailable
      default: .other
      }
  }
}
