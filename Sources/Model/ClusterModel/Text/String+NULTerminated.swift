extension String {
  package init(nulTerminated bytes: some Sequence<some BinaryInteger>) {
    self.init(decoding: bytes.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
  }
}
