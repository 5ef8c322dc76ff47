import ClusterModel
import SwiftProtobuf

// The raw values of the model's enums equal the numbers in api/proto, so one conversion works for all of them.

extension SwiftProtobuf.Enum where RawValue == Int {
  init(_ value: some RawRepresentable<UInt8>) {
    // The fallback is never used, because a proto3 enum can hold any number.
    self = Self(rawValue: Int(value.rawValue)) ?? Self()
  }
}

extension RawRepresentable where RawValue == UInt8 {
  /// - Parameters:
  ///   - fallback: the value to use if the field is unset (0); nil if the field is required.
  ///   - field: the field's path in api/proto, such as `TaskSpec.network`, for errors.
  /// - Throws: `invalidArgument` for a number this version does not know. Guessing would change what was asked for, and
  ///   would overwrite the newer value when the object is stored again.
  init(wire: some SwiftProtobuf.Enum, default fallback: Self? = nil, field: String) throws(WarrenError) {
    let number = wire.rawValue
    if number == 0 {
      guard let fallback else {
        throw WarrenError(.invalidArgument, "\(field) is not given; it has no default; set it")
      }
      self = fallback
    } else if let byte = UInt8(exactly: number), let known = Self(rawValue: byte) {
      self = known
    } else {
      throw WarrenError(
        .invalidArgument,
        "\(field) has the value \(number), which this version of Warren does not know; a newer version wrote it; upgrade Warren here"
      )
    }
  }
}
