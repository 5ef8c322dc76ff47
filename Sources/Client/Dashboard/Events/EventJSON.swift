import FoundationEssentials
import SwiftProtobuf
import WarrenAPI

// An event's data is one line. The order of keys is fixed, because a feed compares texts to skip unchanged parts.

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
