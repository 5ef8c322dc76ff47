package import ClusterModel
package import HostNetwork
package import Listeners

/// A part of the daemon that listens on a port, and can give that port up to a task.
package protocol PortHolder: Sendable {
  var use: OwnPort.Use { get }
  /// The holder's default and fallback ports; nil if the holder cannot move to another port.
  var ownPort: OwnPort? { get async }
  /// Releases the default port if `port.isYielded` is set, and otherwise listens on it again.
  func move(_ port: OwnPort) async throws
}

extension YieldingListener: PortHolder {
  package var use: OwnPort.Use { port.use }
  package var ownPort: OwnPort? { port }

  package func move(_ port: OwnPort) async throws {
    if port.isYielded { await close() } else { try open() }
  }
}

extension Mesh: PortHolder {
  package nonisolated var use: OwnPort.Use { .mesh }
  package var ownPort: OwnPort? { OwnPort(meshPort: displacedPort ?? report.port) }
}
