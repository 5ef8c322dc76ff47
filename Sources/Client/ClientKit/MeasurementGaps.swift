import ClusterModel
import CommandKit
package import WarrenProto

/// Warns when nodes could not measure all of their disk usage.
package enum MeasurementGaps {
  /// Prints a warning for each item that a node could not measure.
  /// - Throws: `unavailable` if no node measured anything.
  package static func report(in reports: [Warren_V1_DiskReport]) throws {
    let notes = reports.flatMap { report in report.notes.map { "node \(report.nodeID): \($0)" } }
    if let first = notes.first, reports.allSatisfy(\.disks.isEmpty) { throw WarrenError(.unavailable, first) }
    for note in notes { Terminal.safeNote("warning: \(note)") }
    if reports.contains(where: { $0.items.contains(where: \.partial) }) {
      Terminal.note("warning: the time ran out before all was measured; 'warren df --time-limit 2m' gives it more")
    }
  }
}
