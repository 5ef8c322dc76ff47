/// A file's name or path as bytes, because names need not be UTF-8.
package typealias RawPath = [UInt8]

extension RawPath {
  static let slash = UInt8(ascii: "/")
  static let dot = RawPath(".".utf8)
  static let dotDot = RawPath("..".utf8)

  var components: [RawPath] { split(separator: Self.slash).map { RawPath($0) } }
  package var text: String { String(decoding: self, as: UTF8.self) }
  package var cString: [CChar] { map { CChar(truncatingIfNeeded: $0) } + [0] }
}
