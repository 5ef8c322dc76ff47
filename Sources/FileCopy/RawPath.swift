/// A file's name or path. Not a string, because names need not be UTF-8.
typealias RawPath = [UInt8]

extension RawPath {
  static let slash = UInt8(ascii: "/")
  static let dot = RawPath(".".utf8)
  static let dotDot = RawPath("..".utf8)

  var components: [RawPath] { split(separator: Self.slash).map { RawPath($0) } }
  var text: String { String(decoding: self, as: UTF8.self) }
  var cString: [CChar] { map { CChar(truncatingIfNeeded: $0) } + [0] }
}
