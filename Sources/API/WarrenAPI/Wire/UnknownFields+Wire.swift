import ClusterModel
import SwiftProtobuf

extension UnknownFields {
  /// Keeps the fields of a message that this version does not know. If they include a protobuf group, all are dropped:
  /// proto3 has no groups, and deeply nested groups would push the stored object past the readers' depth limit.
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
  /// Puts fields back that were kept by `UnknownFields(of:)`.
  mutating func restore(_ unknown: UnknownFields) {
    if unknown.bytes.isEmpty { return }
    // Cannot fail: the parser itself delimited these bytes when the message was read.
    try? merge(serializedBytes: unknown.bytes)
  }
}
