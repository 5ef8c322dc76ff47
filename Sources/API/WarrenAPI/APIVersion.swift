/// Versions of the API's semantics. Only a change that older peers cannot ignore needs a new version.
package enum APIVersion {
  /// The versions that this binary supports.
  package static let spoken: ClosedRange<UInt32> = 1...1
}
