import SwiftProtobuf

/// An API message inside an `Encodable` type. It encodes in protobuf's JSON mapping, as `-o json` does.
struct EncodableMessage: Encodable {
  private let message: any Message

  init(_ message: any Message) { self.message = message }

  func encode(to encoder: any Encoder) throws {
    let bytes: [UInt8] = try message.jsonUTF8Bytes()
    try JSONValue(value: Google_Protobuf_Value(jsonUTF8Bytes: bytes)).encode(to: encoder)
  }
}

private struct JSONValue: Encodable {
  let value: Google_Protobuf_Value

  func encode(to encoder: any Encoder) throws {
    var container = encoder.singleValueContainer()
    switch value.kind {
    case .structValue(let object): try container.encode(object.fields.mapValues(Self.init))
    case .listValue(let list): try container.encode(list.values.map(Self.init))
    case .stringValue(let text): try container.encode(text)
    case .numberValue(let number): try container.encode(number)
    case .boolValue(let flag): try container.encode(flag)
    case .nullValue, nil: try container.encodeNil()
    }
  }
}
