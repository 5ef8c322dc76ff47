import FoundationEssentials
import SwiftProtobuf
import WarrenAPI

// Encodes an event's data as one line of JSON. The order of keys is fixed, because a feed compares the texts to skip
// unchanged parts.

extension Encodable {
  func json() throws -> String {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    return SafeText.escaped(String(decoding: try encoder.encode(self), as: UTF8.self))
  }
}

extension Message {
  func json() throws -> String {
    var options = JSONEncodingOptions()
    options.useDeterministicOrdering = true
    return SafeText.escaped(try jsonString(options: options))
  }
}
