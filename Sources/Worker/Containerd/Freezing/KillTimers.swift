import ChildProcess
import ClusterModel
import Foundation

/// Kills containers at a deadline unless that is renewed, even if the daemon is dead by then. Each container has a
/// helper process, which reads the deadline from a file.
package actor KillTimers {
  /// The helper's script. The file holds the deadline in hundredths of a second of the uptime, and the id of the
  /// helper that is in charge. A helper leaves when the file, the container or its charge is gone.
  private static let script = """
    trap '' HUP INT TERM
    file=$1 id=$2 cgroup=$3 freezer=$4 thaw=$5 uptime=$6
    while read -r deadline owner <"$file" && [ "$owner" = "$id" ] && [ -d "$cgroup" ]; do
      read -r now _ <"$uptime"
      left=$((deadline - ${now%.*} * 100 - 1${now#*.} + 100))
      if [ "$left" -gt 0 ]; then
        sleep "$((left / 100)).$((left / 10 % 10))$((left % 10))"
        continue
      fi
      while read -r pid; do kill -KILL "$pid"; done <"$cgroup/cgroup.procs"
      echo "$thaw" >"$freezer"
      sleep 0.2
    done
    """

  private let directory: String
  private let cgroups: ContainerCgroups
  private let uptimeFile: String
  /// The ids of the running helpers that this daemon has started, by container.
  private var helpers: [String: String] = [:]

  /// - Parameter directory: on a file system in memory, so that a stalled disk delays no renewal.
  package init(directory: String, containerdNamespace: String, uptimeFile: String = "/proc/uptime") {
    self.directory = directory
    self.uptimeFile = uptimeFile
    cgroups = ContainerCgroups(namespace: containerdNamespace)
  }

  /// - Parameter deadline: by `CLOCK_BOOTTIME`; nil lets the container run on.
  package func kill(_ container: String, at deadline: Duration?) throws {
    let file = "\(directory)/\(container)"
    guard let deadline else {
      helpers[container] = nil
      unlink(file)
      return
    }
    let id = helpers[container] ?? UUID().uuidString
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    // The helper's clock is not always `CLOCK_BOOTTIME`: under lxcfs it counts from the guest's start.
    guard let uptime = Double(try String(contentsOfFile: uptimeFile, encoding: .utf8).prefix { $0 != " " }) else {
      throw WarrenError(.failedPrecondition, "\(uptimeFile) has no uptime; see: warren doctor")
    }
    var now = timespec()
    clock_gettime(CLOCK_BOOTTIME, &now)
    let end = Duration.seconds(uptime) + deadline - Duration(now)
    try Data("\(Int64(end / .milliseconds(10))) \(id)\n".utf8).write(to: URL(filePath: file), options: .atomic)
    guard helpers[container] == nil else { return }
    let freezer = CgroupFreezer(of: container, in: cgroups)
    guard freezer.state != .missing else {
      throw WarrenError(.failedPrecondition, "it has no cgroup; see: warren doctor")
    }
    let pid = try spawn(
      [
        "/bin/sh", "-c", Self.script, "warren-kill-timer", file, id, freezer.directory, freezer.controlFile,
        freezer.thawWord, uptimeFile,
      ],
      environment: ["PATH=\(SearchPath().text)"], inNewSession: true
    ) { actions in
      posix_spawn_file_actions_addopen(actions, 0, "/dev/null", O_RDWR, 0)
      posix_spawn_file_actions_adddup2(actions, 0, 1)
      posix_spawn_file_actions_adddup2(actions, 0, 2)
    }
    helpers[container] = id
    Thread.detachNewThread {
      while waitpid(pid, nil, 0) < 0, errno == EINTR {}
      Task { await self.forget(helper: id, of: container) }
    }
  }

  private func forget(helper id: String, of container: String) {
    if helpers[container] == id { helpers[container] = nil }
  }
}
