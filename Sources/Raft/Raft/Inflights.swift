/// The flow-control window for one follower: the last index and the size of each unacknowledged append, oldest first.
package struct Inflights: Hashable, Sendable {
  private struct Flight: Hashable {
    var last: LogIndex
    var bytes: Int
  }

  package let messageLimit: Int
  /// The limit on unacknowledged bytes; 0 means no limit. The message that crosses the limit is still sent.
  package let byteLimit: Int
  private var flights: [Flight] = []
  /// The number of acknowledged messages at the front of `flights`. To avoid shifting the array each time, they are
  /// removed only when they make up half of it.
  private var landed = 0
  private var bytes = 0

  package init(messageLimit: Int, byteLimit: Int = 0) {
    self.messageLimit = messageLimit
    self.byteLimit = byteLimit
  }

  package var count: Int { flights.count - landed }
  package var isFull: Bool { count >= messageLimit || (byteLimit > 0 && bytes >= byteLimit) }

  /// Records a sent append whose last entry is `last`. The window must not be full.
  package mutating func add(_ last: LogIndex, bytes size: Int) {
    flights.append(Flight(last: last, bytes: size))
    bytes += size
  }

  /// Frees the appends that end at or before `index`, which the follower has acknowledged.
  package mutating func free(through index: LogIndex) {
    while landed < flights.count, flights[landed].last <= index {
      bytes -= flights[landed].bytes
      landed += 1
    }
    if landed * 2 >= flights.count {
      flights.removeFirst(landed)
      landed = 0
    }
  }

  package mutating func reset() {
    flights.removeAll(keepingCapacity: true)
    landed = 0
    bytes = 0
  }
}
