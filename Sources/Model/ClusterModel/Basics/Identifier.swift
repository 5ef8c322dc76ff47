/// The id of one object in the cluster. It is typed by its entity, so that a task's id cannot be passed as a node's.
package struct Identifier<Entity>: Hashable, Comparable, Sendable, CustomStringConvertible, ExpressibleByStringLiteral {
  package let rawValue: String

  package init(_ rawValue: String) { self.rawValue = rawValue }
  package init(stringLiteral value: String) { rawValue = value }

  package var description: String { rawValue }
  package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }

  /// A new random identifier: 20 characters of lower-case base 32 (Crockford's alphabet), 100 bits.
  package static func random(using generator: inout some RandomNumberGenerator) -> Self {
    let alphabet = Array("0123456789abcdefghjkmnpqrstvwxyz".utf8)
    // Each random number yields ten characters, because each draw from the system's generator is a system call.
    let characters = (0..<2).flatMap { _ in
      let bits: UInt64 = generator.next()
      return (0..<10).map { alphabet[Int(bits >> (5 * $0) & 31)] }
    }
    return Self(String(decoding: characters, as: UTF8.self))
  }

  package static var randomLength: Int { 20 }

  package static func random() -> Self {
    var generator = SystemRandomNumberGenerator()
    return random(using: &generator)
  }
}
