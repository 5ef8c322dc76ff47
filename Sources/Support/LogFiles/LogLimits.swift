package struct LogLimits: Hashable, Sendable {
  package var bytesPerFile = 10_000_000
  /// The number of files, including the current one; at least 1.
  package var files = 2

  package init() {}
}
