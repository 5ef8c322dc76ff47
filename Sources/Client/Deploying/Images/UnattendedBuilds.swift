package import ClientKit
import ClusterModel
import Foundation
import OCI
package import WarrenAPI
import WarrenProto

/// Checks that a user can build without a login session, as from a timer or cron.
package enum UnattendedBuilds {
  /// Says what the user lacks, if one of the stacks runs a build. It runs no builder, so root may ask for any user.
  package static func obstacles(
    to stacks: [String], as user: String, _ client: WarrenClient, _ settings: ClientSettings
  ) async throws -> [String] {
    for stack in stacks {
      let images = try await client.services(ofStack: stack, settings.callOptions).map(\.spec.task.container.image)
      guard images.contains(where: { BuildName($0)?.id.count == 12 }) else { continue }
      return try await obstacles(for: user).map { "stack \(stack) builds an image, but \($0)" }
    }
    return []
  }

  /// Podman records the session's `/run/user/ID` in its store, and fails while that directory is gone.
  static func podmanAdvice(for user: String) -> String {
    "podman needs a login session; run 'apt-get install buildah', or 'loginctl enable-linger \(user)'"
  }

  private static func obstacles(for user: String) async throws -> [String] {
    guard let entry = getpwnam(user)?.pointee else { return [] }
    let id = entry.pw_uid
    let home = String(cString: entry.pw_dir)
    let groups = String(decoding: try await LocalProgram.output("id", ["-nG", user], to: "list groups"), as: UTF8.self)
    if id == 0 || groups.split(whereSeparator: \.isWhitespace).contains("docker"), await DockerTool().answers() {
      return []
    }
    guard let program = ["buildah", "podman"].first(where: LocalProgram.isInstalled) else {
      return ["\(user) has no builder; run: apt-get install buildah"]
    }
    let file = "\(home)/.config/containers/auth.json"
    let passing = logins(in: "/run/user/\(id)/containers/auth.json", "/run/containers/\(id)/auth.json")
    let lost = passing.subtracting(logins(in: file, "\(home)/.docker/config.json")).sorted().map {
      "the login to \($0) ends with its session or at a reboot; run as \(user): "
        + "\(program) login --authfile \(file.shellWord) \($0.shellWord)"
    }
    return (id == 0 ? [] : rootlessObstacles(for: user, id: id, program: program)) + lost
  }

  private static func rootlessObstacles(for user: String, id: uid_t, program: String) -> [String] {
    var obstacles: [String] = []
    if !LocalProgram.isInstalled("newuidmap") { obstacles.append("newuidmap is missing; run: apt-get install uidmap") }
    for kind in ["subuid", "subgid"] {
      let text = (try? String(contentsOfFile: "/etc/\(kind)", encoding: .utf8)) ?? ""
      let ranges = text.split(separator: "\n").map { $0.split(separator: ":") }.filter { $0.count == 3 }
      if ranges.contains(where: { $0[0] == user || $0[0] == "\(id)" }) { continue }
      let free = ranges.map { Int(UInt32($0[1]) ?? 0) + Int(UInt32($0[2]) ?? 0) }.max() ?? 100_000
      obstacles.append(
        "\(user) has no range in /etc/\(kind); run: usermod --add-\(kind)s \(free)-\(free + 65535) \(user)")
    }
    if program == "podman", !FileManager.default.fileExists(atPath: "/var/lib/systemd/linger/\(user)") {
      obstacles.append(podmanAdvice(for: user))
    }
    return obstacles
  }

  /// The registries in files of the format containers-auth.json(5).
  private static func logins(in files: String...) -> Set<String> {
    let documents = files.compactMap { try? JSONSerialization.jsonObject(with: Data(contentsOf: URL(filePath: $0))) }
    return Set(documents.compactMap { ($0 as? [String: Any])?["auths"] as? [String: Any] }.flatMap(\.keys))
  }
}
