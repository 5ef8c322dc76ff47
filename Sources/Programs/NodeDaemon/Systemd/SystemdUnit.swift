import ClusterModel
import FoundationEssentials
import Glibc
import HostNetwork

/// Controls `warren.service` through systemctl(1).
enum SystemdUnit {
  static let name = "warren.service"
  /// The timeout for starting or stopping the unit, longer than the unit's own timeouts.
  static let jobTimeout = Duration.seconds(30 * 60)
  /// A systemd drop-in file with the options that the data directory cannot hold: `--data-dir` and the logging options.
  private static let dropIn = "/etc/systemd/system/warren.service.d/detach.conf"

  static var isAvailable: Bool { access("/run/systemd/system", F_OK) == 0 }

  /// Returns whether the machine is shutting down. SIGTERM alone does not tell, because a restart of the daemon sends
  /// it too. Returns false without systemd; see sd_booted(3) and systemctl(1).
  static func isMachineShuttingDown() async -> Bool {
    guard isAvailable else { return false }
    return (try? await Tool.run("systemctl", ["is-system-running"]))?.output.hasPrefix("stopping") ?? false
  }

  static func property(_ key: String) async throws -> String {
    String(try await Tool.check("systemctl", ["show", "--value", "--property", key, name]).prefix { $0 != "\n" })
  }

  /// Returns whether `warren.service` is configured to use this data directory.
  static func runs(_ directory: DataDirectory) async -> Bool {
    guard isAvailable, let command = try? await property("ExecStart"), !command.isEmpty else { return false }
    return command.contains("--data-dir")
      ? command.contains("--data-dir \(directory.path) ") : directory.path == DataDirectory.defaultPath
  }

  /// - Throws: if systemd cannot run this node. The error says why.
  static func checkUsable(for directory: DataDirectory) async throws {
    guard isAvailable else {
      throw WarrenError(.failedPrecondition, "--detach needs systemd, which does not run here; leave --detach out")
    }
    guard geteuid() == 0 else {
      throw WarrenError(.permissionDenied, "--detach starts a system service; run it as root")
    }
    guard try await property("LoadState") == "loaded" else {
      throw WarrenError(
        .failedPrecondition, "systemd has no usable unit \(name); install the package, or run 'make install'")
    }
    guard try await property("SubState") != "running" else {
      throw WarrenError(
        .alreadyExists,
        "\(name) already runs a node on this machine; see 'systemctl status warren', or remove it with 'warren reset'")
    }
    guard directory.path.wholeMatch(of: /[A-Za-z0-9\/._+@-]+/) != nil else {
      throw WarrenError(
        .invalidArgument,
        "a unit file cannot hold the path \(directory.path.quoted); use letters, digits and /._+@- in --data-dir")
    }
  }

  /// Enables and starts the unit, and returns once the daemon has reported that it has started.
  static func enable(for directory: DataDirectory, logArguments: [String], program: String) async throws {
    if directory.path != DataDirectory.defaultPath || logArguments != ["--log-format", "text"] {
      let command = ([program, "start", "--data-dir", directory.path] + logArguments).joined(separator: " ")
      try FileManager.default.createDirectory(
        atPath: "/etc/systemd/system/warren.service.d", withIntermediateDirectories: true)
      try "[Unit]\nRequiresMountsFor=\(directory.path)\n\n[Service]\nExecStart=\nExecStart=\(command)\n".write(
        toFile: dropIn, atomically: true, encoding: .utf8)
    } else {
      unlink(dropIn)
    }
    for arguments in [["daemon-reload"], ["enable", name]] { try await Tool.check("systemctl", arguments) }
    let since = "@\(time(nil))"
    if try await Tool.run("systemctl", ["start", name], timeout: jobTimeout).succeeded { return }
    let log =
      (try? await Tool.check("journalctl", ["--unit", name, "--since", since, "--output", "cat", "--no-pager"])) ?? ""
    let reason =
      log.split(separator: "\n").last { $0.hasPrefix("error: ") }?.dropFirst("error: ".count)
      ?? "see: journalctl -u warren"
    throw WarrenError(.failedPrecondition, "the daemon did not start; \(reason)")
  }

  static func disable() async throws {
    try await Tool.check("systemctl", ["disable", "--now", name], timeout: jobTimeout)
    _ = try? await Tool.run("systemctl", ["reset-failed", name])
    if unlink(dropIn) == 0 { try await Tool.check("systemctl", ["daemon-reload"]) }
  }
}
