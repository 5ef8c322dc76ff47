package import SimulationEngine

/// The current behaviour of one direction between two nodes.
package struct Link: Sendable {
  /// Whether the link drops everything, as in a one-way cut or a partition.
  package var isCut = false
  package var dropPercent = 0
  package var duplicatePercent = 0
  /// The percentage of messages that get an extra delay, so that later ones may overtake them.
  package var reorderPercent = 0
  package var delay: ClosedRange<VirtualTime> = 200...800
  /// Incremented when the connection closes, which loses the messages in flight.
  package var connection = 0
  /// The arrival time of the last in-order message. Later ones never arrive before it, as on a TCP stream.
  package var lastArrival: VirtualTime = 0

  package init() {}
}
