import Testing

@testable import Manifests

@Suite struct ComposeVariablesTests {
  private static func expand(_ text: String) throws -> (String, missing: [String]) {
    var missing: [String] = []
    let values = ["A": "a", "EMPTY": "", "N1_x": "n", "B": "${A}"]
    let result = try ComposeVariables { values[$0] }.expand(text) { missing.append($0) }
    return (result, missing)
  }

  @Test(arguments: [
    ("", ""), ("plain", "plain"), ("$A", "a"), ("${A}b$A", "aba"), ("$N1_x-", "n-"), ("$$A", "$A"), ("$$$A", "$a"),
    ("$${A}", "${A}"),
    ("${EMPTY}", ""),
    ("${A:-d}", "a"), ("${EMPTY:-d}", "d"), ("${EMPTY-d}", ""), ("${X:-d}", "d"), ("${X-d}", "d"), ("${X-}", ""),
    ("${X:-${Y:-${A}}}", "a"),
    ("${X:-a}b}", "ab}"),
    ("$", "$"), ("a$", "a$"), ("$ x", "$ x"), ("$2y$10", "$2y$10"), ("${X:-{a}b}", "{a}b"), ("${X:-{b}}", "{b}"),
    ("${A:+yes}", "yes"),
    ("${EMPTY:+yes}", ""), ("${EMPTY+yes}", "yes"), ("${X+yes}", ""), ("${A?m}", "a"), ("${A:?m}", "a"),
    ("${EMPTY?m}", ""), ("${X:-a:b?c}", "a:b?c"), ("${X:-$$x}", "$x"), ("$B", "${A}"), ("ü${A}日", "üa日"),
  ]) func eachVariableSyntaxExpandsAsInCompose(_ text: String, _ result: String) throws {
    #expect(try Self.expand(text).0 == result)
    #expect(try Self.expand(text).missing.isEmpty)
  }

  @Test func anUnsetVariableExpandsToNothingAndIsReported() throws {
    let (result, missing) = try Self.expand("[$X${Y}${X:-$Z}]")
    #expect(result == "[]" && missing == ["X", "Y", "Z"])
  }

  @Test(arguments: [
    "${", "${}", "${A", "${A!}", "${A:}", "${A:x}", "${5}", "${X:?}", "${X?no}", "${EMPTY:?no}", "${X:-${", "${A b}",
  ])
  func aMalformedOrMissingRequiredVariableIsRefused(_ text: String) {
    #expect(throws: ValueError.self) { try Self.expand(text) }
  }

  @Test func variablesThatAreNestedTooDeeplyAreRefused() {
    let text = String(repeating: "${X:-", count: 5000) + String(repeating: "}", count: 5000)
    #expect(throws: ValueError.self) { try Self.expand(text) }
  }
}

@Suite struct ShellWordsTests {
  @Test(arguments: [
    ("", []), ("a b", ["a", "b"]), ("  a\t b\n", ["a", "b"]), ("'a b' \"c d\"", ["a b", "c d"]), ("a\\ b", ["a b"]),
    ("'' \"\"", ["", ""]),
    ("a'b'\"c\"", ["abc"]),
    ("\"a\\\"b\\x\"", ["a\"b\\x"]), ("'a\\'", ["a\\"]), ("sh -c 'echo \"$HOME\"'", ["sh", "-c", "echo \"$HOME\""]),
  ])
  func aLineIsSplitIntoWordsAsAShellSplitsIt(_ line: String, _ words: [String]) throws {
    #expect(try ShellWords.split(line) == words)
  }

  @Test(arguments: ["'a", "\"a", "a\\"]) func aLineWithAnOpenQuoteOrAFinalBackslashIsRefused(_ line: String) {
    #expect(throws: ValueError.self) { try ShellWords.split(line) }
  }
}

@Suite struct EnvironmentFileTests {
  private func parse(_ text: String) throws -> [String] {
    try EnvironmentFile.parse(text, file: "e") { value, _, _ in "<\(value)>" }.map {
      "\($0.key)\($0.value.map { "=\($0)" } ?? "")"
    }
  }

  @Test func anEnvFileIsParsedWithItsCommentsQuotesAndExports() throws {
    let text =
      "# comment\n\nA=1\r\n  export B = two words # not this\nC='lit $x\n second' # c\nD=\"q\\\"\\t\\$x\"\nE\nF=\nG=a#b\nH=x=y"
    #expect(
      try parse(text) == [
        "A=<1>", "B=<two words>", "C=lit $x\n second", "D=<q\"\t$$x>", "E", "F=<>", "G=<a#b>", "H=<x=y>",
      ])
  }

  @Test(arguments: [
    "A=#b\nC=d", "A=#b\rC=d\r", "A=#b\r\n\r\nC=d\u{A0}\r\n", "A\t= #b # c\nexport\tC: d",
    "# a: b\nA\u{A0}=#b\nC=\"d\" # e",
  ])
  func `An env file is read the same with any line endings and blanks`(_ text: String) throws {
    #expect(try parse(text) == ["A=<#b>", "C=<d>"])
  }

  @Test func `A value in a raw env file is the rest of its line`() throws {
    let entries = try EnvironmentFile.parseRaw("# c\r\n A=\"b\" # $c \r\nD\n", file: "e")
    #expect(entries.map(\.key) == ["A", "D"] && entries.map(\.value) == ["\"b\" # $c ", nil])
  }

  @Test(arguments: [
    ("A=1\nB C=2", "e:2:1"), ("=x", "e:1:1"), ("A='x\ny\n", "e:1:1: the value's quote is not closed"),
  ])
  func anErrorInAnEnvFileNamesItsLine(_ text: String, _ words: String) throws {
    let error = #expect(throws: DocumentError.self) { try parse(text) }
    #expect(error?.description.hasPrefix(words) == true)
  }
}
