import Foundation
import Testing
import WarrenProto

@testable import ClientCommands
@testable import CommandKit
@testable import NodeCommands

@Suite struct SafeTextTests {
  private static let texts = ["a\u{1B}[31m", "a\u{9B}31m", "a\u{202E}b", "a\u{2066}b\nc", "a\u{7F}\r"]

  private func isSafe(_ text: String) -> Bool {
    text.unicodeScalars.allSatisfy { $0 == "\n" || (0x20..<0x7F).contains($0.value) }
  }

  @Test(arguments: texts, OutputFormat.allCases) func noOutputFormatPrintsControlCharacters(
    _ text: String, _ format: OutputFormat
  ) throws {
    let node = Warren_V1_Node.with { ($0.id, $0.message, $0.labels) = (text, text, [text: text]) }
    #expect(isSafe(try Output.render(node, text: text, format: format)))
    #expect(isSafe(try Output.render([node], rows: [NodeRow(node: node)], format: format)))
    #expect(try Warren_V1_Node(jsonString: Output.json(node)) == node)
  }

  @Test(arguments: texts, [false, true]) func theLogEscapesControlCharacters(_ text: String, json: Bool) {
    #expect(isSafe(DaemonLogHandler.line(time: "t", level: .info, message: "m", fields: [("k", text)], json: json)))
  }
}
