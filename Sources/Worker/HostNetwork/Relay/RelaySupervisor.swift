import ClusterModel
import Foundation

/// Tells the process `warren relay` which ports to serve on IPv6, and starts it when it does not run.
package struct RelaySupervisor: Sendable {
  private let file: String
  private let lock: String
  private let link: RelayLink
  private let program: String

  /// - Parameter program: the path of Warren's binary, needed only to start the process.
  package init(_ network: NetworkConfiguration, program: String = "") {
    file = network.runPath("relay")
    lock = network.runPath("relay.lock")
    link = RelayLink(network: RelayNetwork(bridge: network.bridge))
    self.program = program
  }

  /// Makes the relay close these TCP ports. The relay served them while the node was a worker, but the daemon itself
  /// now needs them.
  package func release(_ numbers: [Int]) throws {
    let ports = listed
    let kept = ports.filter { $0.isUDP || !numbers.contains(Int($0.port)) }
    guard kept.count < ports.count else { return }
    try write(kept, header: RelayNetwork(file: KernelFile.text(file))?.header ?? "")
    // Wait for the relay to see the change. It rereads its port list twice a second.
    usleep(1_500_000)
  }

  /// Whether the relay has ports to serve, and does not run.
  var isDown: Bool { !listed.isEmpty && !isRunning }

  private var listed: [RelayedPort] {
    KernelFile.text(file).split(separator: "\n").compactMap { RelayedPort(line: $0) }
  }

  private func write(_ ports: some Collection<RelayedPort>, header: String) throws {
    let text = header + ports.map { "\($0)\n" }.sorted().joined()
    guard KernelFile.text(file) != text else { return }
    try Data(text.utf8).write(to: URL(filePath: file), options: .atomic)
    chmod(file, 0o644)
  }

  /// Makes the relay serve exactly these ports, and waits for it to close any others. With no ports, the relay ends.
  func serve(_ ports: Set<RelayedPort>) async throws {
    guard !ports.isEmpty, FileManager.default.fileExists(atPath: "/proc/net/if_inet6") else { return try await stop() }
    // Replace a running relay that is from an earlier release, or whose named namespace was deleted.
    if RelayNetwork(file: KernelFile.text(file)) == nil || !link.hasNamespace { try await stop() }
    let closesPorts = !ports.isSuperset(of: listed)
    try await link.ensure(servesProxy: ports.contains(where: \.sendsHeader))
    try write(ports, header: link.network.header)
    try await start()
    if closesPorts { try? await Task.sleep(for: .milliseconds(700)) }
  }

  private func start() async throws {
    guard let descriptor = takeLock() else { return }
    defer { close(descriptor) }
    // The relay inherits the locked file as its stdin. It keeps only CAP_NET_BIND_SERVICE once in its namespace.
    let owner = PortReservations.owner
    let capabilities = "+net_bind_service,+sys_admin,+dac_read_search"
    let confined = [
      "--reuid=\(owner)", "--regid=\(owner)", "--clear-groups", "--no-new-privs", "--inh-caps=-all,\(capabilities)",
      "--ambient-caps=\(capabilities)",
    ]
    try await Tool.detach("setpriv", confined + [program, "relay", file], input: descriptor)
  }

  private func stop() async throws {
    unlink(file)
    for _ in 0..<200 {
      if !isRunning { return try await link.remove() }
      // The relay is not a child of this process, so only its lock shows that it has ended.
      try await Task.sleep(for: .milliseconds(50))
    }
    throw WarrenError(.deadlineExceeded, "the process 'warren relay' does not end; kill it")
  }

  private var isRunning: Bool {
    guard access(lock, F_OK) == 0 else { return false }
    guard let descriptor = takeLock() else { return true }
    flock(descriptor, LOCK_UN)
    close(descriptor)
    return false
  }

  /// Takes the relay's lock and returns its descriptor; nil while the relay runs.
  private func takeLock() -> Int32? {
    let descriptor = open(lock, O_RDONLY | O_CREAT | O_CLOEXEC, 0o600)
    if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return descriptor }
    close(descriptor)
    return nil
  }
}
