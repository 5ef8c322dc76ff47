extension String {
  /// FNV-1a. Stored names and addresses depend on it.
  package var stableHash: UInt32 { utf8.reduce(2_166_136_261) { ($0 ^ UInt32($1)) &* 16_777_619 } }
}
