import SwiftProtobuf
import Testing

/// A model type, with its random generator and its wire mapping.
struct WireKind: Sendable, CustomTestStringConvertible {
  /// The name of the model's message in the protos.
  let message: String
  /// Checks that the value of a seed is equal after encoding and decoding, and returns its message.
  let roundTrip: @Sendable (_ seed: UInt64) throws -> any SwiftProtobuf.Message

  var testDescription: String { message }

  init<Model: Equatable & Sendable, Wire: SwiftProtobuf.Message>(
    _ make: @escaping @Sendable (inout RandomModel) -> Model, wire: @escaping @Sendable (Model) -> Wire,
    model: @escaping @Sendable (Wire) throws -> Model?
  ) {
    message = ProtoSchema.name(of: Wire.self)
    roundTrip = { seed in
      var random = RandomModel(seed: seed)
      let value = make(&random)
      let decoded = try Wire(serializedBytes: wire(value).serializedBytes() as [UInt8])
      try #require(try model(decoded) == value, "seed \(seed)")
      return decoded
    }
  }
}
