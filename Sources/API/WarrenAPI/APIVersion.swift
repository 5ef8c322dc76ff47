/// The API version that peers negotiate. Add a version only for a change that older peers cannot ignore.
package enum APIVersion {
  /// The versions that this binary supports.
  package static let spoken: ClosedRange<UInt32> = 1...1
}
