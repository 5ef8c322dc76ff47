package import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Foundation
package import WarrenAPI
import WarrenProto

/// Enables and disables the passes over a checkout: an instance of the packaged `warren-follow@.timer`, or else a line
/// for cron. It never runs git, so root may use it for any owner.
package enum FollowTimer {
  private static var hasSystemd: Bool { access("/run/systemd/system", F_OK) == 0 }

  package static func enable(
    _ checkout: Checkout, every interval: Duration, _ options: FollowOptions, _ client: WarrenClient
  ) async throws {
    if hasSystemd { try requireRoot("--enable") } else if geteuid() != 0 { try checkout.requireOwner() }
    let owner = checkout.owner
    guard geteuid() == owner.id || owner.isAdministrator else {
      throw WarrenError(
        .failedPrecondition,
        "\(checkout.path) belongs to \(owner.name), who is no administrator; nothing was changed; "
          + "to make that user one, and so root, run: usermod -aG warren \(owner.name)")
    }
    let site = try await FollowSite(checkout.path, client, options.client)
    let (stacks, writablePaths) = try await site.read()
    let access = WriteAccess(owner: owner, writablePaths: writablePaths)
    let problems = stacks.flatMap(\.source.composeFiles).compactMap(access.problem(with:))
    if let problem = access.problem(withGitDirectory: checkout.gitDirectory) ?? problems.first {
      throw WarrenError(.failedPrecondition, "\(checkout.path) is not followed: \(problem)")
    }
    if let name = options.stackWrappers.keys.sorted().first(where: { name in !stacks.contains { $0.name == name } }) {
      Terminal.warn("--wrap-stack names \(name.quoted), which was not deployed from \(checkout.path)")
    }
    let obstacles = try await UnattendedBuilds.obstacles(to: stacks.map(\.name), as: owner.name, client, options.client)
    let command = options.command(for: checkout.path)
    let unit = hasSystemd ? try await start(command, of: checkout, every: interval) : nil
    try await site.record(.enable(interval.wire), with: options)
    if let unit {
      Terminal.safeLine("✓ Following \(checkout.path) every \(DurationText.format(interval)), as \(owner.name)")
      Terminal.safeLine("  Stacks: \(stacks.map(\.name).abridgedList.orDash)")
      Terminal.safeLine("  Log: journalctl -u \(unit.shellWord)")
    } else {
      Terminal.notes(["systemd does not run here; add this line with 'crontab -e', as \(owner.name):"])
      Terminal.safeLine(cronLine(command, every: interval))
    }
    if stacks.isEmpty { Terminal.notes(["a stack is followed once you have deployed it by hand from this checkout"]) }
    Terminal.warnings(obstacles)
    Terminal.warn("whoever can push to the branch of \(checkout.path) is root on every node")
  }

  /// - Parameter checkout: its absolute path. It need not exist any more.
  package static func disable(_ checkout: String, _ settings: ClientSettings, _ client: WarrenClient) async throws {
    let site = try await FollowSite(checkout, client, settings)
    let unit = hasSystemd ? try await unit(of: checkout) : nil
    if let unit, access(dropIn(of: "\(unit).timer"), F_OK) == 0 {
      try requireRoot("--disable")
      try await systemctl("disable", "--now", "\(unit).timer")
      for file in [dropIn(of: "\(unit).timer"), dropIn(of: "\(unit).service")] {
        unlink(file)
        rmdir(URL(filePath: file).deletingLastPathComponent().path)
      }
      try await systemctl("daemon-reload")
      try? await systemctl("reset-failed", "\(unit).service")
    } else if site.follower == nil {
      throw WarrenError(.notFound, "\(checkout) is not followed on node \(site.node); check the path")
    }
    try await site.record(.disable(true))
    Terminal.safeLine("✓ No longer following \(checkout)")
    if unit == nil { Terminal.notes(["remove its line with 'crontab -e', as the checkout's owner"]) }
  }

  /// Quotes the command as systemd.service(5) and systemd.syntax(7) require.
  static func serviceSettings(_ command: [String], user: String) -> String {
    let escapes: [Character: String] = ["\\": #"\\"#, "\"": #"\""#, "%": "%%", "$": "$$", "\n": #"\n"#]
    let words = command.map { "\"" + $0.map { escapes[$0] ?? String($0) }.joined() + "\"" }
    return "[Service]\nUser=\(user)\nExecStart=\nExecStart=\(words.joined(separator: " "))\n"
  }

  /// In crontab(5), `%` ends the command.
  static func cronLine(_ command: [String], every interval: Duration) -> String {
    let minutes = max(1, interval.components.seconds / 60)
    let times = minutes < 60 ? "*/\(minutes) *" : minutes < 24 * 60 ? "0 */\(minutes / 60)" : "0 0"
    let line = command.map(\.shellWord).joined(separator: " ").replacing("%", with: #"\%"#)
    return "\(times) * * * \(line) 2>&1 | logger -t warren-follow"
  }

  /// - Returns: the name of the service.
  private static func start(_ command: [String], of checkout: Checkout, every interval: Duration) async throws -> String
  {
    let unit = try await unit(of: checkout.path)
    guard (try? await systemctl("cat", "warren-follow@.timer")) != nil else {
      throw WarrenError(
        .failedPrecondition, "systemd has no unit warren-follow@.timer; install the package, or run 'make install'")
    }
    let seconds = interval.components.seconds
    // An empty value clears all of a timer's triggers: systemd.timer(5).
    let timer = "[Timer]\nOnUnitInactiveSec=\nOnActiveSec=10s\nOnUnitInactiveSec=\(seconds)s\n"
    for (kind, text) in [("service", serviceSettings(command, user: checkout.owner.name)), ("timer", timer)] {
      let file = URL(filePath: dropIn(of: "\(unit).\(kind)"))
      try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
      try text.write(to: file, atomically: true, encoding: .utf8)
    }
    try await systemctl("daemon-reload")
    try await systemctl("enable", "\(unit).timer")
    try await systemctl("restart", "\(unit).timer")
    return "\(unit).service"
  }

  private static func unit(of checkout: String) async throws -> String {
    let output = try await LocalProgram.output("systemd-escape", ["--path", checkout], to: "name the timer")
    return "warren-follow@" + String(decoding: output.dropLast(), as: UTF8.self)
  }

  private static func dropIn(of unit: String) -> String { "/etc/systemd/system/\(unit).d/follow.conf" }

  private static func systemctl(_ arguments: String...) async throws {
    try await LocalProgram.output("systemctl", arguments, to: "change the timer")
  }

  private static func requireRoot(_ flag: String) throws(WarrenError) {
    guard geteuid() != 0 else { return }
    throw WarrenError(.permissionDenied, "\(flag) changes a systemd timer; run it with sudo")
  }
}
