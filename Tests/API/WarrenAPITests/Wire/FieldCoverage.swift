import Foundation
import SwiftProtobuf
import Testing

/// Finds the fields that a series of messages does not test.
///
/// Being set is not enough: a field that the generator forgot is still written when its default is not zero.
struct FieldCoverage {
  private let schema: ProtoSchema
  /// The values seen in each `Message.field` of a scalar type. Nil is the value of an unset field.
  private var values: [String: Set<String?>] = [:]
  /// The fields of a message type that were set.
  private var present: Set<String> = []

  init(_ schema: ProtoSchema) { self.schema = schema }

  mutating func record(_ message: any SwiftProtobuf.Message) throws {
    var options = JSONEncodingOptions()
    options.preserveProtoFieldNames = true
    let json = try JSONSerialization.jsonObject(with: message.jsonUTF8Data(options: options))
    try record(json, as: ProtoSchema.name(of: type(of: message)))
  }

  /// - Returns: sorted names of the form `Message.field`, for `root` and all messages in it.
  func untestedFields(of root: String, except exempt: Set<String>) -> [String] {
    var untested: [String] = []
    var pending = [root]
    var visited: Set = [root]
    while let message = pending.popLast() {
      for field in schema.messages[message, default: []] {
        let name = "\(message).\(field.name)"
        if exempt.contains(name) { continue }
        if !present.contains(name), values[name, default: []].count < 2 { untested.append(name) }
        if visited.insert(field.type).inserted { pending.append(field.type) }
      }
    }
    return untested.sorted()
  }

  private mutating func record(_ json: Any, as message: String) throws {
    let object = try #require(json as? [String: Any])
    for field in try #require(schema.messages[message]) {
      let name = "\(message).\(field.name)"
      let value = object[field.name]
      if schema.messages[field.type] == nil {
        if values[name, default: []].count < 2 { values[name, default: []].insert(try value.map(Self.text)) }
      } else if let value {
        present.insert(name)
        let items = field.isMap ? (value as? [String: Any]).map { Array($0.values) } : value as? [Any]
        for item in items ?? [value] { try record(item, as: field.type) }
      }
    }
  }

  private static func text(_ json: Any) throws -> String {
    String(decoding: try JSONSerialization.data(withJSONObject: [json], options: .sortedKeys), as: UTF8.self)
  }
}
