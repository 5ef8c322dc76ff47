/// A test of a stack's backup: the data is restored, and an isolated copy of the stack is started on it.
package struct Drill: Hashable, Sendable {
  /// On the objects of the copy, with the name of its stack.
  package static let label = "io.warren.drill"

  /// The name of the destination.
  package var destination: String
  package var restoreTime: Duration?
  package var startTime: Duration?

  package init(destination: String) { self.destination = destination }

  /// The name of the stack that is the copy.
  package static func stack(of operation: OperationID) -> String { "drill-\(operation.rawValue.prefix(6))" }

  /// The copy that an object with these labels belongs to.
  package static func stack(labelled labels: [String: String]) -> String? {
    labels[label].flatMap { $0 == labels[ServiceSpec.stackLabel] ? $0 : nil }
  }
}

extension ClusterOperation {
  /// Of a drill: some of the stack's backups were not under a service that has a check.
  package var hasUntestedData: Bool { findings.contains { $0.kind == .drillSkipped && $0.object.kind == .volume } }
}
