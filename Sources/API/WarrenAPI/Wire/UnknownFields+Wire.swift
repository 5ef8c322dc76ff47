import ClusterModel
import SwiftProtobuf

extension UnknownFields {
  /// What a newer version wrote into the message and this one does not know. Groups are left out, and all with them:
  /// proto3 has none, so no version writes any, and nested deeply enough they make what they are stored in unreadable,
  /// since readers count their levels.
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
