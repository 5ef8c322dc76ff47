import ClusterModel
import ClusterSecurity
import FoundationEssentials
import Glibc
import ProgramSupport

/// Decides what the daemon does after its node was removed from the cluster or changed its role.
enum Succession {
  /// Cleans up if the node was removed. If the role changed, execs the daemon in the new role; containers keep running.
  /// - Parameter isStopping: whether the daemon was asked to stop. If so, the new role begins at the next start.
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

  /// Execs `warren start` on the same directory. The process ID stays the same, so a supervisor sees no exit.
  /// - Returns: the error, if the exec fails.
  static func restart(_ options: DaemonInvocation, adding more: [String] = []) -> WarrenError {
    let directory = DataDirectory(options.dataDir)
    let arguments =
      [CommandLine.arguments.first ?? "warren", "start", "--data-dir", directory.path] + options.logArguments + more
    // If the binary was replaced on disk, the running version is reachable only through this link.
    let link = "/proc/self/exe"
    let program = DaemonSocket.target(of: link).flatMap { access($0, X_OK) == 0 ? $0 : nil } ?? link
    closeFilesOnStart()
    // Reset the signals, because the new process would inherit ignored and blocked signals across the exec.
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

  /// Marks all sockets, logs and locks close-on-exec, because the next daemon opens its own.
  private static func closeFilesOnStart() {
    for name in (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")) ?? [] {
      guard let descriptor = Int32(name), descriptor > 2 else { continue }
      _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
    }
  }
}
