extension StringProtocol {
  /// Splits the text at the separator. Unlike `split`, it keeps empty parts, so that a parser notices a missing field.
  package func fields(separator: Character, maxSplits: Int = .max) -> [SubSequence] {
    split(separator: separator, maxSplits: maxSplits, omittingEmptySubsequences: false)
  }
}
