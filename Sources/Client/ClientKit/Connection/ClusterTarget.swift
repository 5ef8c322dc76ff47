import ClusterModel
package import ClusterSecurity
import ClusterTLS
import CommandKit
import ProgramSupport
import Synchronization
package import WarrenAPI

/// Which cluster a command is for, and how it is reached.
package enum ClusterTarget: Sendable {
  /// The unix sockets of daemons on this machine, in order of preference.
  case sockets([String])
  /// The addresses of remote managers, and the client's credentials for them.
  case managers([String], NodeCredentials)
  /// Remote managers whose sockets are reached through SSH, and the name of the saved context, if there is one.
  case ssh(SSHContext, name: String? = nil)

  /// The `--context` given to `warren docker`. Its subcommands accept only Docker's options, so they get the context
  /// through this task-local value.
  @TaskLocal package static var dockerContext: String?
  /// The daemon that `warren docker` or its link was told to use.
  @TaskLocal package static var dockerHost: DockerHost?

  package enum DockerHost: Sendable, Equatable {
    case local
    /// An address, or the name of a context of Docker.
    case remote(String)
  }

  /// Chooses the cluster. Options take precedence over the environment, and the environment over the current context.
  /// Docker's host comes right after the options, because a script that names a host must not act on another.
  /// - Returns: the target, and the name of the context that it came from, if any.
  package static func find(
    socket: String? = nil, manager: String? = nil, context: String?
  ) async throws -> (target: ClusterTarget, context: String?) {
    let environment = Environment.process
    let context = context ?? dockerContext
    if let socket { return (.sockets([socket]), nil) }
    let named = context ?? environment["WARREN_CONTEXT"]
    if let manager { return (try await target(at: manager, named), nil) }
    if let context { return (try await target(of: context), context) }
    if case .remote(let host)? = dockerHost { return (try target(ofDockerHost: host), nil) }
    if let socket = environment["WARREN_SOCKET"] { return (.sockets([socket]), nil) }
    if dockerHost == .local { return (.sockets([DaemonSocket.defaultPath]), nil) }
    if let manager = environment["WARREN_MANAGER"] { return (try await target(at: manager, named), nil) }
    if let chosen = named ?? (try? ContextDirectory())?.current { return (try await target(of: chosen), chosen) }
    return (.sockets([DaemonSocket.defaultPath]), nil)
  }

  private static func target(ofDockerHost host: String) throws -> ClusterTarget {
    guard host.hasPrefix(SSHDestination.scheme) else {
      // The error does not quote the address, which may hold a password.
      throw WarrenError(
        .invalidArgument,
        "DOCKER_HOST, DOCKER_CONTEXT or -H names a daemon that Warren cannot reach; nothing was changed; "
          + "use ssh://USER@HOST or --context, or unset it")
    }
    return .ssh(SSHContext(ssh: [try SSHDestination(host).url]))
  }

  private static func target(of context: String) async throws -> ClusterTarget {
    if context == ContextDirectory.none { return .sockets([DaemonSocket.defaultPath]) }
    if let known = try ContextDirectory().sshContext(context) { return .ssh(known, name: context) }
    let known = try await ContextDirectory().contextInUse(context)
    return .managers(known.addresses, known.credentials)
  }

  /// Resolves the `--manager` option. A local daemon is reached by its socket, a remote daemon by SSH or TLS.
  private static func target(at addresses: String, _ named: String?) async throws -> ClusterTarget {
    if addresses.hasPrefix(SSHDestination.scheme) {
      return .ssh(SSHContext(ssh: try SSHDestination.list(addresses).map(\.url)))
    }
    let directory = try? ContextDirectory()
    if named == nil, let sockets = try? DaemonSocket.find(addresses) { return .sockets(sockets) }
    guard let directory, let name = named ?? directory.current, name != ContextDirectory.none else {
      // Without a context there is no certificate, so the address must be a local daemon's. The error lists those.
      do { return .sockets(try DaemonSocket.find(addresses)) } catch let error as WarrenError {
        throw WarrenError(error.code, "\(error.message); or name a context for managers elsewhere with --context")
      }
    }
    let list = addresses.fields(separator: ",").map(String.init)
    return .managers(list, try await directory.contextInUse(name).credentials)
  }

  /// Runs `body` with a connection to the cluster.
  /// - Parameter checksVersions: whether to refuse a cluster with a manager older than the previous release.
  package func withClient<Result: Sendable>(
    patience: Duration = .seconds(2), mayBeStale: Bool = false, loginTimeout: Duration? = nil,
    checksVersions: Bool = true, _ body: (WarrenClient) async throws -> Result
  ) async throws -> Result {
    try await connect(patience: patience, mayBeStale: mayBeStale, loginTimeout: loginTimeout) { client in
      if checksVersions { try await ManagerVersions.check(client, timeout: loginTimeout) }
      return try await body(client)
    }
  }

  private func connect<Result: Sendable>(
    patience: Duration, mayBeStale: Bool, loginTimeout: Duration?, _ body: (WarrenClient) async throws -> Result
  ) async throws -> Result {
    switch self {
    case .sockets(let sockets):
      guard let socket = sockets.count == 1 ? sockets[0] : sockets.first(where: DaemonSocket.isServed) else {
        throw WarrenError(
          .unavailable,
          "no manager answers; tried \(sockets.joined(separator: ", ")); start one, or name another with --manager")
      }
      return try await WarrenClient.connected(to: socket, patience: patience, mayBeStale: mayBeStale, body)
    case .managers(let addresses, let credentials):
      let tls = ManagerTLS(CurrentCredentials(credentials), now: { .now })
      return try await WarrenClient.connected(
        to: ManagerReach(addresses), tls: tls, patience: patience, mayBeStale: mayBeStale, body)
    case .ssh(var context, let name):
      let connection = try await SSHConnection.shared(to: context, loginTimeout: loginTimeout)
      let manager = connection.tunnel.manager
      // Save the manager that answered as the first choice, so that later commands do not wait for one that is down.
      if let name, manager != context.managers.first {
        context.ssh = ([manager.url] + context.ssh).distinct(by: \.self)
        try? ContextDirectory().keep(context, as: name)
      }
      return try await connection.withClient(patience: patience, mayBeStale: mayBeStale, body)
    }
  }
}

extension ContextDirectory {
  private static let hasWarned = Atomic(false)

  /// Loads a context, and warns once if it expires soon. Contexts are not renewed, so without the warning a CI job
  /// would fail unexpectedly.
  fileprivate func contextInUse(_ name: String) async throws -> AdminContext {
    let context = try await context(name)
    if context.expiresSoon(now: .now), !Self.hasWarned.exchange(true, ordering: .relaxed) {
      let end = TimeText.wholeSeconds(context.expiresAt.wire)
      Terminal.warn("context \(name) expires at \(end); ask an administrator for a new one: warren context export")
    }
    return context
  }
}
