import ChildProcess
package import ClusterModel
import Foundation

/// Runs a keepalived process that outlives the daemon. It uses separate files from the machine's keepalived service.
package struct Keepalived: VRRPHost {
  private static let pollInterval = Duration.milliseconds(20)
  /// A shell wrapper that removes the floating address when keepalived exits or is killed, even while Warren is down.
  private static let wrapper = #"ip=$1 label=$2 log=$3; shift 3; "$@" 2>"$log"; "$ip" -4 address flush label "$label""#

  private let directory: String
  private let links: LinkNames
  private let clock = ContinuousClock()

  package init(network: NetworkConfiguration) {
    directory = network.runPath("vrrp")
    links = network.links
  }

  package var isInstalled: Bool { SearchPath().find("keepalived") != nil }
  package var interfaces: [LANInterface] { LANInterface.all(beside: links) }

  package var heldAddress: IPv4Address? {
    HostAddress.interfaces().first { $0.name == links.floatingLabel }?.ipv4?.address
  }

  package var running: VRRPInstance? {
    guard processes.count == 2, let data = FileManager.default.contents(atPath: instanceFile) else { return nil }
    return try? JSONDecoder().decode(VRRPInstance.self, from: data)
  }

  package func start(_ instance: VRRPInstance) async throws {
    try FileManager.default.createDirectory(
      atPath: directory, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    try write(instance)
    let log = "\(directory)/stderr"
    let shell = ["-c", Self.wrapper, "warren-vrrp", SearchPath().find("ip") ?? "ip", links.floatingLabel, log]
    let command = [
      SearchPath().find("keepalived") ?? "keepalived", "--dont-fork", "--vrrp", "--use-file", configurationFile,
      "--pid", parentFile, "--vrrp_pid", childFile,
    ]
    try await Tool.detach("/bin/sh", shell + command)
    if try await wait(.seconds(5), until: { running != nil }) { return }
    let output = KernelFile.text(log).trimmed.clipped(toBytes: 400)
    throw WarrenError(.internalError, "keepalived did not start; \(output.isEmpty ? "see the system log" : output)")
  }

  package func reload(_ instance: VRRPInstance) throws {
    try write(instance)
    if let parent = process(in: parentFile) { kill(parent, SIGHUP) }
  }

  package func stop() async throws {
    // Signal only the parent process, which forwards the signal to its children.
    if let first = processes.first { kill(first, SIGTERM) }
    if try await !wait(.seconds(3), until: { processes.isEmpty }) {
      for pid in processes { kill(pid, SIGKILL) }
    }
    if heldAddress != nil { try await Tool.check("ip", ["-4", "address", "flush", "label", links.floatingLabel]) }
    try? FileManager.default.removeItem(atPath: directory)
    mark(isFit: false)
  }

  package func mark(isFit: Bool) {
    guard isFit else { return _ = unlink(fitMark) }
    let file = open(fitMark, O_WRONLY | O_CREAT | O_CLOEXEC, 0o644)
    futimens(file, nil)
    close(file)
  }

  package func resolve(_ ip: IPv4Address, on lan: LANInterface) async throws -> String? {
    try await lan.resolve(ip, clock: clock)
  }

  /// The file that marks the node as fit for traffic. The file is outside `directory`, because keepalived's check
  /// script cannot read that directory.
  private var fitMark: String { "\(directory).fit" }
  private var configurationFile: String { "\(directory)/keepalived.conf" }
  private var instanceFile: String { "\(directory)/instance.json" }
  /// The pid file of the main keepalived process. The prerm script of Warren's package also reads this file.
  private var parentFile: String { "\(directory)/keepalived.pid" }
  private var childFile: String { "\(directory)/vrrp.pid" }
  private var processes: [Int32] { [parentFile, childFile].compactMap(process) }

  /// The pid in a pid file; nil when that keepalived process has ended, even if its pid was reused.
  private func process(in file: String) -> Int32? {
    guard let pid = Int32(KernelFile.text(file).trimmed), pid > 1 else { return nil }
    return KernelFile.text("/proc/\(pid)/cmdline").contains(configurationFile) ? pid : nil
  }

  private func write(_ instance: VRRPInstance) throws {
    let text = instance.configuration(label: links.floatingLabel, fitMark: fitMark)
    try Data(text.utf8).write(to: URL(filePath: configurationFile), options: .atomic)
    try JSONEncoder().encode(instance).write(to: URL(filePath: instanceFile), options: .atomic)
  }

  private func wait(_ limit: Duration, until isDone: () -> Bool) async throws -> Bool {
    for _ in 0..<Int(limit / Self.pollInterval) {
      if isDone() { return true }
      try await clock.sleep(for: Self.pollInterval)
    }
    return isDone()
  }
}
