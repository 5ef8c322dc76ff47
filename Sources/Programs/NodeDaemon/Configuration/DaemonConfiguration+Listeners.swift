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

  /// The address, with the second port while the first is yielded.
  func current(_ address: HostPort, of port: OwnPort) -> HostPort {
    hasYielded(port) ? HostPort(host: address.host, port: Int(port.secondPort)) : address
  }

  /// Listens on both ports of a default address, or on the second while the first is yielded.
  /// - Returns: nil when the address cannot be yielded; its server listens by itself then.
  func listen(on port: OwnPort, for purpose: TCPListener.Purpose, logger: Logger) throws -> YieldingListener? {
    guard canYield(port) else { return nil }
    let isYielded = hasYielded(port)
    let listener: YieldingListener
    do { listener = try YieldingListener(port, host: port.firstListener.hostIP, for: purpose) } catch {
      // Metrics are optional. Their second port is most likely another daemon's, and so is the first.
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

  /// Makes sure that the node can listen where it was told to, before anything is made or anybody is told of it.
  /// - Throws: `failedPrecondition` when another program listens there, or this machine has no such address.
  func checkListeners() throws {
    var wanted = isManager ? managerListeners : []
    // A name is looked up when it is bound to.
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

  /// Checks the ports of a worker that runs, and is to become a manager.
  func checkManagerListeners() throws {
    // The worker's reservations end with it, and the manager then yields the port.
    try TCPListener.check(managerListeners.filter { address, _ in !HostPorts.isOnlyReserved(address.port) })
  }
}
