import ClusterModel
import ClusterSecurity
import CommandKit
import ProgramSupport
import Synchronization
import WarrenAPI

/// Which cluster a command is for, and how it is reached.
enum ClusterTarget: Sendable {
  /// Unix sockets of daemons on this machine, best first.
  case sockets([String])
  /// Managers elsewhere, with the certificate that is shown to them.
  case managers([String], NodeCredentials)
}

extension GlobalOptions {
  /// What was given with the command counts before what the environment says, and that before the context in use.
  func target() async throws -> ClusterTarget {
    let environment = Environment.process
    if let socket { return .sockets([socket]) }
    let named = context ?? environment["WARREN_CONTEXT"]
    if let manager { return try await target(at: manager, named) }
    if let context { return try await target(of: context) }
    if let socket = environment["WARREN_SOCKET"] { return .sockets([socket]) }
    if let manager = environment["WARREN_MANAGER"] { return try await target(at: manager, named) }
    if let chosen = named ?? (try? ContextDirectory())?.current { return try await target(of: chosen) }
    return .sockets([DaemonSocket.defaultPath])
  }

  private func target(of context: String) async throws -> ClusterTarget {
    if context == ContextDirectory.none { return .sockets([DaemonSocket.defaultPath]) }
    let known = try await ContextDirectory().contextInUse(context)
    return .managers(known.addresses, known.credentials)
  }

  /// A daemon on this machine is reached by its socket; others with the certificate of a context.
  private func target(at addresses: String, _ named: String?) async throws -> ClusterTarget {
    let directory = try? ContextDirectory()
    if named == nil, let sockets = try? DaemonSocket.find(addresses) { return .sockets(sockets) }
    guard let directory, let name = named ?? directory.current, name != ContextDirectory.none else {
      // It says which daemons there are.
      do { return .sockets(try DaemonSocket.find(addresses)) } catch let error as WarrenError {
        throw WarrenError(error.code, "\(error.message); or name a context for managers elsewhere with --context")
      }
    }
    let list = addresses.fields(separator: ",").map(String.init)
    return .managers(list, try await directory.contextInUse(name).credentials)
  }
}

extension ContextDirectory {
  private static let hasWarned = Atomic(false)

  /// Nothing renews a context, so a CI job would otherwise just fail one day.
  fileprivate func contextInUse(_ name: String) async throws -> AdminContext {
    let context = try await context(name)
    if context.expiresSoon(now: .now), !Self.hasWarned.exchange(true, ordering: .relaxed) {
      let end = TimeText.wholeSeconds(context.expiresAt.wire)
      Terminal.warn("context \(name) expires at \(end); ask an administrator for a new one: warren context export")
    }
    return context
  }
}
