import Glibc
import Testing

@testable import ClientKit

struct StandardInputTests {
  @Test func `Reading standard input pauses until earlier chunks have been sent`() async throws {
    var ends: [Int32] = [0, 0]
    let failure = pipe(&ends)
    try #require(failure == 0)
    let (reading, writing) = (ends[0], ends[1])
    defer { close(reading) }
    func type(_ text: String) {
      let count = write(writing, text, text.utf8.count)
      #expect(count == text.utf8.count)
    }
    let input = StandardInput(mostChunks: 2)
    var chunks = input.chunks(of: reading).makeAsyncIterator()
    for text in ["a", "b"] {
      type(text)
      let chunk = await chunks.next()
      #expect(chunk == Array(text.utf8))
    }
    type("c")
    // The reading thread gets time to send "c" by itself, which it must not do.
    try await Task.sleep(for: .milliseconds(20))
    type("d")
    input.sent()
    let both = await chunks.next()
    #expect(both == Array("cd".utf8))
    close(writing)
    input.sent()
    let end = await chunks.next()
    #expect(end == nil)
  }
}
