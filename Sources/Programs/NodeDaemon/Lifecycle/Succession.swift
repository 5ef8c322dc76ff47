import ClusterModel
import ClusterSecurity
import FoundationEssentials
import Glibc
import ProgramSupport

/// What comes after a daemon that ended because its node is something else now.
enum Succession {
  /// Returns when nothing does; for another role does not return: the same process goes on as that, and containers do
  /// not notice.
  /// - Parameter isStopping: nobody wants a daemon here now; the next start goes on from there.
  static func run(
    after verdict: RoleWatch.Verdict, of identity: NodeIdentity, _ options: DaemonInvocation, isStopping: Bool
  ) throws {
    let directory = DataDirectory(options.dataDir)
    switch verdict {
    case .asBefore: return
    case .removed:
      try directory.depart()
      options.console.write(message(removed: identity, directory))
    case .becomes(let role):
      try directory.finishTransition(isOurs: true)
      options.console.write("✓ Node \(identity.node) is a \(role.rawValue) from now on; its tasks keep running\n")
      if isStopping { return }
      throw restart(options)
    }
  }

  static func message(removed identity: NodeIdentity, _ directory: DataDirectory) -> String {
    """
    ✓ Node \(identity.node) was removed from cluster \(identity.cluster); its containers were stopped and its keys are gone from \(directory.path)
      To use this machine again, rejoin it with a token of 'warren cluster join-token'

    """
  }

  /// Becomes `warren start` on the same directory, in the same process, so that whoever watches over it sees nothing
  /// end.
  /// - Returns: only what went wrong.
  static func restart(_ options: DaemonInvocation, adding more: [String] = []) -> WarrenError {
    let directory = DataDirectory(options.dataDir)
    let arguments =
      [CommandLine.arguments.first ?? "warren", "start", "--data-dir", directory.path] + options.logArguments + more
    // Of a program that was replaced on disk meanwhile only this name is left.
    let link = "/proc/self/exe"
    let program = DaemonSocket.target(of: link).flatMap { access($0, X_OK) == 0 ? $0 : nil } ?? link
    closeFilesOnStart()
    // What a daemon ignores or blocks would stay ignored and blocked.
    for number in [SIGTERM, SIGINT, SIGHUP, SIGPIPE] { signal(number, SIG_DFL) }
    var none = sigset_t()
    sigemptyset(&none)
    pthread_sigmask(SIG_SETMASK, &none, nil)
    var pointers: [UnsafeMutablePointer<CChar>?] = arguments.map { strdup($0) }
    pointers.append(nil)
    execv(program, pointers)
    return WarrenError(
      .internalError,
      "cannot start \(program) again; \(String(cString: strerror(errno))); start it: warren start --data-dir \(directory.path)"
    )
  }

  /// Sockets, logs and locks are this daemon's; the next one opens its own.
  private static func closeFilesOnStart() {
    for name in (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")) ?? [] {
      guard let descriptor = Int32(name), descriptor > 2 else { continue }
      _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
    }
  }
}
