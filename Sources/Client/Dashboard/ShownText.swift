/// A log line as the page shows it: without the escape sequences that `ansi.js` turns into colours or drops.
enum ShownText {
  private static let escape: UInt8 = 0x1B
  private static let bell: UInt8 = 0x07

  static func of(_ line: some Collection<UInt8>) -> String {
    var shown: [UInt8] = []
    var rest = line[...]
    while let start = rest.firstIndex(of: escape) {
      shown += rest[..<start]
      rest = rest[start...].dropFirst()
      switch rest.popFirst() {
      case UInt8(ascii: "["): rest = rest.drop { (0x30...0x3F).contains($0) }.dropFirst()
      case UInt8(ascii: "]"):
        rest = rest.drop { $0 != bell && $0 != escape }
        if rest.first == bell { rest = rest.dropFirst() }
      case UInt8(ascii: "("), UInt8(ascii: ")"): rest = rest.dropFirst()
      default: break
      }
    }
    return String(decoding: shown + rest, as: UTF8.self)
  }
}
