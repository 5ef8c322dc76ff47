extension Sequence<UInt8> {
  /// A 32-bit FNV-1a hash. It must not change, because stored names and addresses depend on it.
  package var stableHash: UInt32 { reduce(2_166_136_261) { ($0 ^ UInt32($1)) &* 16_777_619 } }
}

extension String {
  package var stableHash: UInt32 { utf8.stableHash }
}
