/// Lets an `AsyncStream(unfolding:)` pull from another sequence one element at a time, so that a slow reader slows its
/// source down.
///
/// `@unchecked Sendable` is safe because a stream with one reader never calls `next()` concurrently.
package final class SerialIterator<Source: AsyncSequence>: @unchecked Sendable where Source.Element: Sendable {
  private var iterator: Source.AsyncIterator

  package init(_ iterator: Source.AsyncIterator) { self.iterator = iterator }

  package func next() async throws -> Source.Element? { try await iterator.next() }
}
