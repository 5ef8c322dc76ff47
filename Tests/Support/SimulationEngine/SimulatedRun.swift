/// One run of a simulator, fully determined by its seed.
package protocol SimulatedRun: SendableMetatype {
  associatedtype Happening: CaseIterable & RawRepresentable<String> & Hashable & Sendable
  associatedtype Broken: SimulatedViolation
  /// The name of the quantity that `figure` counts, for the report.
  static var figureName: String { get }

  /// - Parameter traceLines: the number of trace lines to keep. Tracing slows the run down.
  init(seed: UInt64, traceLines: Int)
  /// Runs to the end, or throws the first violation.
  func run() throws(Broken)

  var trace: Trace { get }
  var events: Int { get }
  var figure: Int { get }
  var counts: Counts<Happening> { get }
  /// Whether a checker gave up on part of the run, because its search grew too large.
  var isUndecided: Bool { get }
}

/// A property that a run broke.
package protocol SimulatedViolation: Error, CustomStringConvertible {
  associatedtype Property: RawRepresentable<String>
  var property: Property { get }
}
