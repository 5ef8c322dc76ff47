import SwiftProtobuf

/// A part of what `docker inspect` prints. A key that is missing or null reads as empty, as it does for Docker.
struct DockerObject: Sendable, Equatable {
  private let value: Google_Protobuf_Value

  init(_ value: Google_Protobuf_Value = Google_Protobuf_Value()) { self.value = value }

  init(json: [UInt8]) throws { value = try Google_Protobuf_Value(jsonUTF8Bytes: json) }

  subscript(key: String) -> DockerObject { DockerObject(value.structValue.fields[key] ?? Google_Protobuf_Value()) }

  var text: String { value.stringValue }
  var flag: Bool { value.boolValue }
  var number: Int64 { Int64(exactly: value.numberValue) ?? .max }
  var items: [DockerObject] { value.listValue.values.map(DockerObject.init) }
  var texts: [String] { items.map(\.text) }
  var isNumber: Bool { value.kind == .numberValue(value.numberValue) }
  /// Whether the value is an empty list, as opposed to null or missing.
  var isEmptyList: Bool { value.kind == .listValue(Google_Protobuf_ListValue()) }

  /// Sorted by key.
  var entries: [(key: String, value: DockerObject)] { value.structValue.fields.keys.sorted().map { ($0, self[$0]) } }
  /// The entries as `KEY=VALUE`.
  var assignments: [String] { entries.map { "\($0.key)=\($0.value.text)" } }
}
