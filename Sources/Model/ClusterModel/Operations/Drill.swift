/// A test of a stack's backup: the data is restored, and an isolated copy of the stack is started on it.
package struct Drill: Hashable, Sendable {
  /// The label on the objects of the test copy. Its value is the name of the copy's stack.
  package static let label = "io.warren.drill"

  package static let stackPrefix = "drill-"

  /// The name of the backup destination.
  package var destination: String
  package var restoreTime: Duration?
  package var startTime: Duration?

  package init(destination: String) { self.destination = destination }

  /// The stack name of the test copy that this operation creates.
  package static func stack(of operation: OperationID) -> String { stackPrefix + operation.rawValue.prefix(6) }

  /// Returns the name of the test stack if these labels belong to an object of a drill, and nil otherwise.
  package static func stack(labelled labels: [String: String]) -> String? {
    labels[label].flatMap { $0 == labels[ServiceSpec.stackLabel] ? $0 : nil }
  }
}

extension ClusterOperation {
  /// Whether this drill skipped some volume's backup, because none of the services that use the volume has a check.
  package var hasUntestedData: Bool { findings.contains { $0.kind == .drillSkipped && $0.object.kind == .volume } }
}
