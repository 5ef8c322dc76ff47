import ClusterModel
import SwiftProtobuf

extension UnknownFields {
  /// Saves the message's unknown fields. Saves nothing if they contain a protobuf group: proto3 never writes groups,
  /// and deeply nested groups could make the stored object exceed the parser's depth limit.
  init(of message: some SwiftProtobuf.Message) {
    let data = message.unknownFields.data
    var flat = BinaryDecodingOptions()
    flat.messageDepthLimit = 1
    flat.discardUnknownFields = true
    let isFlat = data.isEmpty || (try? Google_Protobuf_Empty(serializedBytes: data, options: flat)) != nil
    self.init(isFlat ? Array(data) : [])
  }
}

extension SwiftProtobuf.Message {
  /// Adds the unknown fields that `UnknownFields(of:)` saved back to this message.
  mutating func restore(_ unknown: UnknownFields) {
    if unknown.bytes.isEmpty { return }
    // The merge cannot fail, because the protobuf parser has already accepted these bytes once.
    try? merge(serializedBytes: unknown.bytes)
  }
}
