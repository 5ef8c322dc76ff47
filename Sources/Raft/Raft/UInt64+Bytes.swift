extension UInt64 {
  package var littleEndianBytes: [UInt8] { withUnsafeBytes(of: littleEndian) { Array($0) } }

  /// Decodes the first 8 bytes.
  package init(littleEndianBytes bytes: ArraySlice<UInt8>) {
    self = bytes.prefix(8).reversed().reduce(0) { $0 << 8 | UInt64($1) }
  }
}
