/// Versions of the API's semantics. An addition needs no new version; a change that peers cannot ignore does.
package enum APIVersion {
  /// The versions that this binary supports.
  package static let spoken: ClosedRange<UInt32> = 1...1
}
