package import ClusterModel
package import FoundationEssentials
package import SwiftProtobuf

/// Applies `FieldAccess` to a message. It encodes the fields that a role may have, and decodes the result.
///
/// SwiftProtobuf has no reflection, so a visitor is the only way to reach every field of any message.
/// The encoding: https://protobuf.dev/programming-guides/encoding/
package struct FieldFilter {
  package static let mask = "(hidden)"
  /// Label prefixes that stay unmasked, because clients group objects by these labels.
  private static let publicLabels = ["com.docker.", "io.warren."]

  private let role: IssuedContext.Role
  /// The access level of each field of the message. Nil if all fields are open, as in a map entry or a well-known
  /// protobuf type.
  private var fields: (type: any (Message & _ProtoNameProviding).Type, levels: [String: FieldAccess.Level])?
  private var bytes: [UInt8] = []
  private var withheld: String?

  /// Returns a copy of the message without the content that the role may not see.
  package static func answer<Value>(_ value: Value, for role: IssuedContext.Role) throws -> Value {
    let message = try asMessage(value)
    guard let result = try type(of: message).init(serializedBytes: encode(message, for: role).bytes) as? Value else {
      throw WarrenError(.internalError, "\(Value.self) cannot be filtered; this is a bug in warren; report it")
    }
    return result
  }

  /// - Throws: `permissionDenied` naming a field that the role may not set.
  package static func check(request: some Any, for role: IssuedContext.Role) throws {
    guard let field = try encode(asMessage(request), for: role).withheld else { return }
    throw WarrenError(.permissionDenied, "a \(role) may not set \(field); nothing was changed; ask an administrator")
  }

  private static func asMessage(_ value: some Any) throws -> any Message {
    if let message = value as? any Message { return message }
    throw WarrenError(.internalError, "\(type(of: value)) is not a message; this is a bug in warren; report it")
  }

  private static func encode(_ message: any Message, for role: IssuedContext.Role) throws -> FieldFilter {
    var filter = FieldFilter(role: role)
    let name = type(of: message).protoMessageName
    if !name.hasPrefix("google.protobuf.") {
      guard let named = type(of: message) as? any (Message & _ProtoNameProviding).Type else { return filter }
      filter.fields = (named, FieldAccess.levels[String(name.trimmingPrefix("warren.v1."))] ?? [:])
    }
    try message.traverse(visitor: &filter)
    return filter
  }

  private init(role: IssuedContext.Role) { self.role = role }

  /// The role's access to the field with this number; nil if the field is withheld.
  private mutating func level(of number: Int) throws -> FieldAccess.Level? {
    guard let fields else { return .open }
    func name<Named: Message & _ProtoNameProviding>(in type: Named.Type) throws -> String {
      try Google_Protobuf_FieldMask(fieldNumbers: [number], of: type).paths.joined()
    }
    let field = try name(in: fields.type)
    let level = fields.levels[field] ?? .adminOnly
    if level != .adminOnly { return role == .viewer ? level : .open }
    withheld = withheld ?? "'\(field)'"
    return nil
  }

  private mutating func append(varint: UInt64) {
    var rest = varint
    while rest >= 0x80 {
      bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    bytes.append(UInt8(rest))
  }

  private mutating func append(_ content: some Collection<UInt8>, as number: Int) {
    append(varint: UInt64(number) << 3 | 2)
    append(varint: UInt64(content.count))
    bytes += content
  }

  private mutating func appendEntry<Key: MapKeyType>(
    _: Key.Type, _ key: Key.BaseType, as number: Int, value: (inout FieldFilter) throws -> Void
  ) throws {
    var entry = FieldFilter(role: role)
    try Key.visitSingular(value: key, fieldNumber: 1, with: &entry)
    try value(&entry)
    withheld = withheld ?? entry.withheld
    append(entry.bytes, as: number)
  }
}

extension FieldFilter: Visitor {
  package mutating func visitSingularUInt64Field(value: UInt64, fieldNumber: Int) throws {
    guard try level(of: fieldNumber) == .open else { return }
    append(varint: UInt64(fieldNumber) << 3)
    append(varint: value)
  }

  package mutating func visitSingularInt64Field(value: Int64, fieldNumber: Int) throws {
    try visitSingularUInt64Field(value: UInt64(bitPattern: value), fieldNumber: fieldNumber)
  }

  package mutating func visitSingularBoolField(value: Bool, fieldNumber: Int) throws {
    try visitSingularUInt64Field(value: value ? 1 : 0, fieldNumber: fieldNumber)
  }

  package mutating func visitSingularEnumField<Value: Enum>(value: Value, fieldNumber: Int) throws {
    try visitSingularInt64Field(value: Int64(value.rawValue), fieldNumber: fieldNumber)
  }

  package mutating func visitSingularDoubleField(value: Double, fieldNumber: Int) throws {
    guard try level(of: fieldNumber) == .open else { return }
    append(varint: UInt64(fieldNumber) << 3 | 1)
    withUnsafeBytes(of: value.bitPattern.littleEndian) { bytes += $0 }
  }

  package mutating func visitPackedSFixed64Field(value: [Int64], fieldNumber: Int) throws {
    guard try level(of: fieldNumber) == .open else { return }
    value.map(\.littleEndian).withUnsafeBytes { append($0, as: fieldNumber) }
  }

  /// The default would look up the field's level again for each element.
  package mutating func visitPackedUInt32Field(value: [UInt32], fieldNumber: Int) throws {
    guard try level(of: fieldNumber) == .open else { return }
    var list = FieldFilter(role: role)
    for element in value { list.append(varint: UInt64(element)) }
    append(list.bytes, as: fieldNumber)
  }

  package mutating func visitSingularStringField(value: String, fieldNumber: Int) throws {
    switch try level(of: fieldNumber) {
    case .open: append(value.utf8, as: fieldNumber)
    case .masked: append(Self.mask.utf8, as: fieldNumber)
    case .maskedValue: append("\(value.keyAndValue.key)=\(Self.mask)".utf8, as: fieldNumber)
    default: break
    }
  }

  package mutating func visitSingularBytesField(value: Data, fieldNumber: Int) throws {
    guard let level = try level(of: fieldNumber) else { return }
    append(level == .open ? Array(value) : Array(Self.mask.utf8), as: fieldNumber)
  }

  package mutating func visitSingularMessageField<Value: Message>(value: Value, fieldNumber: Int) throws {
    guard try level(of: fieldNumber) == .open else { return }
    let inner = try Self.encode(value, for: role)
    withheld = withheld ?? inner.withheld
    append(inner.bytes, as: fieldNumber)
  }

  package mutating func visitMapField<Key, Value: MapValueType>(
    fieldType: _ProtobufMap<Key, Value>.Type, value: _ProtobufMap<Key, Value>.BaseType, fieldNumber: Int
  ) throws {
    guard let level = try level(of: fieldNumber) else { return }
    for (key, item) in value {
      let isOpen = level == .open || Self.publicLabels.contains(where: "\(key)".hasPrefix)
      try appendEntry(Key.self, key, as: fieldNumber) { entry in
        guard isOpen else { return try entry.visitSingularStringField(value: Self.mask, fieldNumber: 2) }
        try Value.visitSingular(value: item, fieldNumber: 2, with: &entry)
      }
    }
  }

  package mutating func visitMapField<Key, Value>(
    fieldType: _ProtobufEnumMap<Key, Value>.Type, value: _ProtobufEnumMap<Key, Value>.BaseType, fieldNumber: Int
  ) throws where Value.RawValue == Int {
    guard try level(of: fieldNumber) == .open else { return }
    for (key, item) in value {
      try appendEntry(Key.self, key, as: fieldNumber) { try $0.visitSingularEnumField(value: item, fieldNumber: 2) }
    }
  }

  package mutating func visitMapField<Key, Value>(
    fieldType: _ProtobufMessageMap<Key, Value>.Type, value: _ProtobufMessageMap<Key, Value>.BaseType, fieldNumber: Int
  ) throws {
    guard try level(of: fieldNumber) == .open else { return }
    for (key, item) in value {
      try appendEntry(Key.self, key, as: fieldNumber) { try $0.visitSingularMessageField(value: item, fieldNumber: 2) }
    }
  }

  package mutating func visitUnknown(bytes: Data) { withheld = withheld ?? "a field that this manager does not know" }
}
