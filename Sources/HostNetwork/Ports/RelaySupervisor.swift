import ClusterModel
import Foundation

/// Tells the process `warren relay` which ports to serve on IPv6, and starts it when it does not run.
package struct RelaySupervisor: Sendable {
  private let file: String
  private let lock: String
  private let bridge: String
  private let program: String

  /// - Parameter program: needed only to start the process.
  package init(_ network: NetworkConfiguration, program: String = "") {
    file = network.runPath("relay")
    lock = network.runPath("relay.lock")
    bridge = network.bridge
    self.program = program
  }

  /// For a daemon that starts, and must listen on TCP ports that the relay has served while the node was a worker.
  package func release(_ numbers: [Int]) throws {
    let ports = listed
    let kept = ports.filter { $0.isUDP || !numbers.contains(Int($0.port)) }
    guard kept.count < ports.count else { return }
    try write(kept)
    // The relay reads its file twice a second.
    usleep(1_500_000)
  }

  private var listed: [RelayedPort] {
    KernelFile.text(file).split(separator: "\n").compactMap { RelayedPort(line: $0) }
  }

  private func write(_ ports: some Collection<RelayedPort>) throws {
    let text = ports.map { "\($0)\n" }.sorted().joined()
    guard KernelFile.text(file) != text else { return }
    try Data(text.utf8).write(to: URL(filePath: file), options: .atomic)
    chmod(file, 0o644)
  }

  /// Returns when the relay has had the time to close its other ports. With no ports the process ends.
  func serve(_ ports: Set<RelayedPort>) async throws {
    let closesPorts = !ports.isSuperset(of: listed)
    try await start(serving: ports)
    if closesPorts { try? await Task.sleep(for: .milliseconds(700)) }
  }

  private func start(serving ports: Set<RelayedPort>) async throws {
    guard !ports.isEmpty, FileManager.default.fileExists(atPath: "/proc/net/if_inet6") else { return _ = unlink(file) }
    try write(ports)
    // The route goes with the bridge. The kernel drops packets from outside that claim a local address.
    if ports.contains(where: { $0.target == IngressProxy.relaySource }),
      !HostAddress.canListen(on: IngressProxy.relaySource)
    {
      try await Tool.check("ip", ["route", "replace", "local", IngressProxy.relaySource, "dev", bridge])
    }
    let descriptor = open(lock, O_RDONLY | O_CREAT | O_CLOEXEC, 0o600)
    defer { close(descriptor) }
    guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else { return }
    // It keeps the lock as its standard input. It has only the right to bind low ports.
    let owner = PortReservations.owner
    let confined = [
      "--reuid=\(owner)", "--regid=\(owner)", "--clear-groups", "--no-new-privs", "--inh-caps=-all,+net_bind_service",
      "--ambient-caps=+net_bind_service",
    ]
    try await Tool.detach("setpriv", confined + [program, "relay", file], input: descriptor)
  }
}
