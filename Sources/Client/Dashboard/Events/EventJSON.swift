import FoundationEssentials
import SwiftProtobuf
import WarrenAPI

// Encodes dashboard events as single-line JSON. Keys are in a fixed order, so that unchanged data gives identical text
// and is not sent again.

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
