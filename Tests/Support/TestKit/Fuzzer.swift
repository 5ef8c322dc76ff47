import Foundation

/// Generates seeded mutations of valid input, to test parsers. Set `WARREN_FUZZ_RUNS` for a longer run.
package struct Fuzzer: Sequence, IteratorProtocol {
  private let corpus: [[UInt8]]
  private var random: SeededGenerator
  private var runsLeft = ProcessInfo.processInfo.environment["WARREN_FUZZ_RUNS"].flatMap { Int($0) } ?? 2000

  package init(corpus: [[UInt8]], seed: UInt64 = 1) {
    self.corpus = corpus
    random = SeededGenerator(seed: seed)
  }

  package static func texts(_ corpus: String...) -> some Sequence<String> {
    Fuzzer(corpus: corpus.map { Array($0.utf8) }).lazy.map { String(decoding: $0, as: UTF8.self) }
  }

  package mutating func next() -> [UInt8]? {
    guard runsLeft > 0, var bytes = corpus.randomElement(using: &random) else { return nil }
    runsLeft -= 1
    for _ in 0..<Int.random(in: 1...4, using: &random) {
      let start = Int.random(in: 0...bytes.count, using: &random)
      let range = start..<Swift.min(bytes.count, start + Int.random(in: 0...8, using: &random))
      switch Int.random(in: 0..<4, using: &random) {
      case 0: bytes.removeSubrange(range)
      case 1: bytes.insert(contentsOf: Array(bytes[range]), at: .random(in: 0...bytes.count, using: &random))
      case 2: for index in range { bytes[index] = .random(in: 0...255, using: &random) }
      default: for index in range { bytes[index] = bytes.randomElement(using: &random) ?? 0 }
      }
    }
    return bytes
  }
}
