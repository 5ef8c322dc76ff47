import ClusterModel
import FoundationEssentials
import Glibc

/// Finds Docker on this machine without connecting to it. A connection would make systemd start a stopped Docker
/// daemon, which would then start its containers.
package struct DockerInstallation: Sendable {
  /// The Docker daemon's socket; nil unless that daemon is running.
  package let socket: String?
  /// Docker's data directory, which `docker info` calls `DockerRootDir`.
  package let root: String

  /// Returns the Docker installations (Debian's, the snap, rootless) that have a running daemon or a data directory.
  package static func all() -> [DockerInstallation] {
    let environment = ProcessInfo.processInfo.environment
    let snap = "/var/snap/docker"
    var places: [(run: String, socket: String, config: String, root: String)] = [
      ("/run", "/run/docker.sock", "/etc/docker", "/var/lib/docker"),
      ("/run/snap.docker", "/run/docker.sock", "\(snap)/current/config", "\(snap)/common/var-lib-docker"),
    ]
    if let run = environment["XDG_RUNTIME_DIR"], let home = environment["HOME"] {
      places.append((run, "\(run)/docker.sock", "\(home)/.config/docker", "\(home)/.local/share/docker"))
    }
    let found = places.map { place in
      let arguments = daemonArguments(pidFile: "\(place.run)/docker.pid")
      let config = value(of: "--config-file", in: arguments) ?? "\(place.config)/daemon.json"
      let root = value(of: "--data-root", in: arguments) ?? dataRoot(inConfig: config) ?? place.root
      return DockerInstallation(socket: arguments.isEmpty ? nil : place.socket, root: root)
    }
    return found.filter { $0.socket != nil || access($0.root, F_OK) == 0 }
  }

  /// Whether this user can read the daemon's files. Usually only root can.
  package var isReadable: Bool { access(root, R_OK | X_OK) == 0 }

  /// Whether the daemon is a node of a Swarm, also while it is stopped. `docker swarm leave` removes the file.
  package var isInSwarm: Bool { access("\(root)/swarm/docker-state.json", F_OK) == 0 }

  /// All containers that Docker's files record. While the daemon is stopped, `isRunning` is unreliable: a container
  /// marked as running may have died in a power cut, or may still run because of `live-restore`.
  package var storedContainers: [DockerContainer] { containers { _ in true } }

  /// The running containers; empty if the daemon is stopped. Stopped containers are skipped without being decoded,
  /// because a node reads this property every few seconds.
  package var runningContainers: [DockerContainer] {
    if socket == nil { return [] }
    return containers { $0.firstRange(of: Data(#""Running":true"#.utf8)) != nil }.filter(\.isRunning)
  }

  private func containers(whoseConfig isWanted: (Data) -> Bool) -> [DockerContainer] {
    entries(of: "containers").compactMap { directory in
      guard let config = FileManager.default.contents(atPath: "\(directory.path)/config.v2.json"), isWanted(config),
        let host = FileManager.default.contents(atPath: "\(directory.path)/hostconfig.json")
      else { return nil }
      return try? DockerContainer(config: config, hostConfig: host)
    }
  }

  /// The volumes in the data directory, without their labels and options.
  package var storedVolumes: [DockerVolume] {
    entries(of: "volumes").map { DockerVolume(name: $0.name, mountpoint: "\($0.path)/_data") }
      .filter { access($0.mountpoint, F_OK) == 0 }
  }

  /// Lists `ROOT/section`, and also `ROOT/UID.GID/section`, which Docker uses with `userns-remap`.
  private func entries(of section: String) -> [(name: String, path: String)] {
    let remapped = Self.names(in: root).filter { $0.wholeMatch(of: /\d+\.\d+/) != nil }.map { "\(root)/\($0)" }
    return ([root] + remapped).flatMap { root in
      Self.names(in: "\(root)/\(section)").map { (name: $0, path: "\(root)/\(section)/\($0)") }
    }
  }

  private static func names(in directory: String) -> [String] {
    ((try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []).sorted()
  }

  /// Returns the command line of the process in the PID file, or nothing if that process is not a dockerd.
  private static func daemonArguments(pidFile: String) -> [String] {
    let read = { (path: String) in String(decoding: FileManager.default.contents(atPath: path) ?? Data(), as: UTF8.self)
    }
    guard let pid = Int(read(pidFile).prefix(while: \.isNumber)) else { return [] }
    let arguments = read("/proc/\(pid)/cmdline").split(separator: "\0").map(String.init)
    return arguments.first?.hasSuffix("dockerd") == true ? arguments : []
  }

  private static func value(of flag: String, in arguments: [String]) -> String? {
    let joined = arguments.first { $0.hasPrefix("\(flag)=") }.map { String($0.dropFirst(flag.count + 1)) }
    return joined ?? arguments.drop { $0 != flag }.dropFirst().first
  }

  private static func dataRoot(inConfig file: String) -> String? {
    struct Config: Decodable {
      enum CodingKeys: String, CodingKey { case root = "data-root" }

      let root: String?
    }
    return FileManager.default.contents(atPath: file).flatMap { try? JSONDecoder().decode(Config.self, from: $0).root }
  }
}
