import ClusterModel

extension Assignment {
  /// Brings a reconciler's table of one kind of record up to date.
  /// - Parameter value: what the table keeps of a record; nil for nothing.
  func apply<Record, Value>(
    _ kind: (Assignment) -> Changes<Record>, to table: inout [Record.ID: Value], value: (Record) -> Value?
  ) {
    if isComplete { table = [:] }
    for id in kind(self).removed { table[id] = nil }
    for record in kind(self).updated { table[record.id] = value(record) }
  }
}
