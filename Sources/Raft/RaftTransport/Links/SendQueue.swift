import DequeModule
package import Raft

/// A bounded queue of the messages waiting to be sent over one connection.
package struct SendQueue: Sendable {
  package struct Limit: Sendable {
    package var messages: Int
    /// The limit on the messages' approximate size in memory: payloads, contexts and a fixed overhead.
    package var bytes: Int
  }

  private let limit: Limit
  private var messages: Deque<Message> = []
  package private(set) var bytes = 0
  /// Whether the connection is up or being dialed. A closed queue accepts no messages.
  package var isOpen = false

  package init(limit: Limit) { self.limit = limit }

  package var count: Int { messages.count }
  package var isEmpty: Bool { messages.isEmpty }

  /// Queues a message. Returns false if it must be dropped, because the queue is closed or full. An empty queue accepts
  /// a message of any size.
  package mutating func add(_ message: Message) -> Bool {
    guard isOpen, messages.count < limit.messages, messages.isEmpty || bytes + message.queueSize <= limit.bytes else {
      return false
    }
    messages.append(message)
    bytes += message.queueSize
    return true
  }

  /// Removes and returns the oldest messages, up to about `limit` bytes.
  package mutating func take(_ limit: Int) -> [Message] {
    var taken: [Message] = []
    var size = 0
    while size < limit, let message = messages.popFirst() {
      size += message.queueSize
      taken.append(message)
    }
    bytes -= size
    return taken
  }

  /// - Returns: the number of queued messages that were dropped.
  package mutating func close() -> Int {
    defer {
      messages = []
      bytes = 0
      isOpen = false
    }
    return messages.count
  }
}

extension Message {
  /// The message's approximate size in memory, in bytes.
  var queueSize: Int { 64 + context.count + entries.reduce(0) { $0 + 32 + $1.data.count } }
}
