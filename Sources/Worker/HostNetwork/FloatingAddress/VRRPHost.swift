package import ClusterModel

/// The machine's interfaces and its VRRP process. Calls that change the process must not overlap.
package protocol VRRPHost: Sendable {
  var isInstalled: Bool { get }
  /// The machine's LAN addresses, not including the floating address.
  var interfaces: [LANInterface] { get }
  /// The floating address, while this machine has it.
  var heldAddress: IPv4Address? { get }
  /// The settings of the running VRRP process, which an earlier daemon may have started; nil if none runs.
  var running: VRRPInstance? { get }

  func start(_ instance: VRRPInstance) async throws
  /// Changes the peers without moving the floating address.
  func reload(_ instance: VRRPInstance) throws
  /// Stops VRRP so that another node takes the address, and cleans up after a killed process.
  func stop() async throws
  /// Raises this node's VRRP priority for `AddressFitness.lifetime`. If `isFit` is false, restores the base priority.
  func mark(isFit: Bool)
  /// The MAC address that answers ARP for the address.
  func resolve(_ ip: IPv4Address, on lan: LANInterface) async throws -> String?
}
