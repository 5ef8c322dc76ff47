import ClusterModel

extension Assignment {
  /// Brings a reconciler's table of one kind of record up to date.
  /// - Parameter value: returns the value to store for a record, or nil to store none.
  func apply<Record, Value>(
    _ kind: (Assignment) -> Changes<Record>, to table: inout [Record.ID: Value], value: (Record) -> Value?
  ) {
    if isComplete { table = [:] }
    for id in kind(self).removed { table[id] = nil }
    for record in kind(self).updated { table[record.id] = value(record) }
  }
}
