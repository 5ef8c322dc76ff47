import ChildProcess
import ClusterModel
import ClusterSecurity
import ClusterStore
import Dashboard
import FoundationEssentials
import Glibc
import Ingress
import Listeners
import Logging
import ManagerAPI
import ManagerCore
import NIOConcurrencyHelpers
import NodeMembership
import ServiceLifecycle
import Sockets

/// Runs `DashboardProcess` while the dashboard is on, and replaces it when its settings or its certificate change.
final class DashboardSupervisor: DashboardServing, Service {
  private typealias Configuration = DashboardServer.Configuration

  private enum Status: Equatable {
    case off, starting, serving
    case failed(String)
  }

  private struct State {
    var configuration: Configuration?
    var status = Status.off
  }

  /// How long to wait for the dashboard to be served. The leader issues the first certificate within a few seconds.
  private static let startTimeout = Duration.seconds(20)

  private let store: ClusterStore
  private let sealer: SecretSealer
  private let logger: Logger
  private let state = NIOLockedValueBox(State())
  private let api: HostPort

  /// - Parameter api: the address at which a process on this machine reaches this manager's API.
  init(store: ClusterStore, sealer: SecretSealer, api: HostPort, logger: Logger) {
    self.api = api
    self.store = store
    self.sealer = sealer
    self.logger = logger
  }

  /// Why the dashboard is not being served. Empty if the dashboard is running, or is turned off.
  var problem: String {
    if case .failed(let reason) = state.withLockedValue(\.status) { reason } else { "" }
  }

  func run() async { await cancelWhenGracefulShutdown { await self.followStore() } }

  func check(_ address: HostPort) throws(WarrenError) {
    let current = state.withLockedValue { $0.status == .serving ? $0.configuration?.listen : nil }
    let holdsPort = current.flatMap { HostPort($0, allowsNoHost: true) }?.port == address.port
    // If the dashboard already listens on this port, bind port 0 instead, to check only that the address is local.
    try TCPListener.check([(HostPort(host: address.host, port: holdsPort ? 0 : address.port), .managersDashboard)])
  }

  func waitUntilServing() async throws {
    let deadline = ContinuousClock.now + Self.startTimeout
    while ContinuousClock.now < deadline {
      let view = store.view
      let wanted = try wantedConfiguration(in: view)
      let current = state.withLockedValue { $0 }
      let hasWantedStatus = current.status == (view.cluster?.dashboard == nil ? .off : .serving)
      if hasWantedStatus, current.configuration == wanted, !DashboardCertificate.isDue(in: view) { return }
      try await Task.sleep(for: .milliseconds(100))
    }
    let reason = problem.isEmpty ? "its certificate or its process is not ready; see the manager's log" : problem
    throw WarrenError(.failedPrecondition, "the dashboard is on, but this manager does not serve it; \(reason)")
  }

  /// The configuration that the process should run with; nil while the dashboard is off, or has no certificate yet.
  private func wantedConfiguration(in view: StoreView) throws -> Configuration? {
    guard let cluster = view.cluster, let settings = cluster.dashboard,
      let certificate = DashboardCertificate.served(in: view)
    else { return nil }
    var configuration = Configuration()
    configuration.listen = settings.listen.description
    configuration.chain = certificate.chain
    let key = try sealer.keys().open(certificate.sealedKey, for: .certificateKey)
    configuration.key = String(decoding: key, as: UTF8.self)
    configuration.loginKeys = try settings.keys(sealer).text
    configuration.cluster = cluster.id.rawValue
    configuration.roots = cluster.authority?.roots ?? []
    configuration.manager = api.description
    return configuration
  }

  private func followStore() async {
    var child: Task<Void, Never>?
    await store.follow([.cluster, .certificate]) { view in
      let wanted = Result { try wantedConfiguration(in: view) }
      let configuration = try? wanted.get()
      if case .success = wanted, configuration == state.withLockedValue(\.configuration) { return }
      child?.cancel()
      await child?.value
      state.withLockedValue {
        $0 = State(configuration: configuration, status: configuration == nil ? .off : .starting)
      }
      if case .failure(let error) = wanted { fail(WarrenError.message(of: error)) }
      child = configuration.map { configuration in Task { await self.keepRunning(configuration) } }
    }
    child?.cancel()
    await child?.value
  }

  private func keepRunning(_ configuration: Configuration) async {
    var backoff = ExponentialBackoff(.milliseconds(200)...(.seconds(10)))
    repeat {
      let started = ContinuousClock.now
      do { fail(try await runProcess(configuration)) } catch {
        if Task.isCancelled { return }
        fail(WarrenError.message(of: error))
      }
      if ContinuousClock.now - started > .seconds(30) { backoff.reset() }
    } while (try? await Task.sleep(for: backoff.next())) != nil
  }

  /// - Returns: why the process has ended.
  private func runProcess(_ configuration: Configuration) async throws -> String {
    var ends: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
      throw SystemError()
    }
    let ours = Socket(adopting: ends[0])
    let theirs = Socket(adopting: ends[1])
    defer { withExtendedLifetime((ours, theirs)) {} }
    // The configuration is far smaller than the socket's buffer, so this does not block.
    try ours.send(Array(try JSONEncoder().encode(configuration)) + [UInt8(ascii: "\n")])
    var command = ChildCommand(
      try WorkerNode.ownProgram(), [DashboardProcess.argument], input: .descriptor(theirs.descriptor))
    command.environment = [:]
    let exit = try await command.runUntilCancelled { output in
      for try await _ in output where state.withLockedValue({ exchange(&$0.status, with: .serving) }) != .serving {
        logger.info("dashboard.serving", metadata: ["address": "\(configuration.listen)"])
      }
    }
    return exit.status == 1 ? exit.errors.clipped(toBytes: 300) : "its process has ended"
  }

  private func fail(_ reason: String) {
    let before = state.withLockedValue { exchange(&$0.status, with: .failed(reason)) }
    if before != .failed(reason) { logger.warning("dashboard.not-served", metadata: ["reason": "\(reason)"]) }
  }
}
