import ClusterModel
import HostNetwork
import Listeners
import Logging
import ManagerAPI
import ProgramSupport
import Worker

extension DaemonConfiguration {
  private var managerListeners: [(HostPort, TCPListener.Purpose)] {
    [(current(apiListener, of: .api), .api), (current(raftListener, of: .raft), .managers)]
  }

  func canYield(_ port: OwnPort) -> Bool { runsContainers && defaultPorts.contains(port) }

  func hasYielded(_ port: OwnPort) -> Bool {
    canYield(port) && YieldRecord(dataDirectory: dataDirectory).read().contains { $0.use == port.use }
  }

  /// Returns `address`, with Warren's fallback port substituted while a task is using the default port.
  func current(_ address: HostPort, of port: OwnPort) -> HostPort {
    hasYielded(port) ? HostPort(host: address.host, port: Int(port.secondPort)) : address
  }

  /// Listens on the default port and on its fallback port, or only on the fallback while a task uses the default port.
  /// - Returns: nil if this port cannot be given up to tasks. The caller then opens an ordinary listener.
  func listen(on port: OwnPort, for purpose: TCPListener.Purpose, logger: Logger) throws -> YieldingListener? {
    guard canYield(port) else { return nil }
    let isYielded = hasYielded(port)
    let listener: YieldingListener
    do { listener = try YieldingListener(port, host: port.firstListener.hostIP, for: purpose) } catch {
      // Metrics are optional, so give up if their fallback port is taken: another daemon probably has both ports.
      if isYielded || !port.isClusterPort { throw error }
      logger.warning("port.no-second", metadata: ["port": "\(port.port)", "reason": "\(error.message)"])
      return nil
    }
    do { if !isYielded { try listener.open() } } catch {
      if port.isClusterPort { throw error }
      logger.warning("port.taken", metadata: ["port": "\(port.port)", "second_port": "\(port.secondPort)"])
    }
    return listener
  }

  /// Checks that the node can listen on its addresses, before anything is created or announced.
  /// - Throws: `failedPrecondition` if another program listens there, or this machine has no such address.
  func checkListeners() throws {
    var wanted = isManager ? managerListeners : []
    // A host name is skipped here, because it is resolved only when the server binds.
    if metricsAddressIsRequired, let metricsAddress, IPAddressText.isValid(metricsAddress.host) {
      wanted.append((metricsAddress, .metrics))
    }
    if let network = try? network() { try RelaySupervisor(network).release(wanted.map(\.0.port)) }
    try TCPListener.check(wanted)
  }

  func checkSocket() throws {
    guard DaemonSocket.isServed(socket) else { return }
    throw WarrenError(
      .failedPrecondition,
      "another warren daemon serves on \(socket); two cannot share a socket; "
        + "stop that one, or choose another path with --socket")
  }

  /// Checks that a running worker could listen on a manager's ports after its promotion.
  func checkManagerListeners() throws {
    // Skip ports that this worker has only reserved for tasks. The reservation ends when the worker stops, and the
    // manager then moves to its fallback port.
    try TCPListener.check(managerListeners.filter { address, _ in !HostPorts.isOnlyReserved(address.port) })
  }
}
