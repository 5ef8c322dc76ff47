/// One entry of a tar archive. https://www.gnu.org/software/tar/manual/html_node/Standard.html
package struct TarMember: Equatable, Sendable {
  /// The raw values are tar's type flags.
  package enum Kind: UInt8, Sendable {
    case file = 0x30
    case hardLink = 0x31
    case symbolicLink = 0x32
    case directory = 0x35
    case pipe = 0x36
    case longLink = 0x4b
    case longName = 0x4c
    /// A device or a sparse file.
    case other = 0xff
  }

  package static let endOfArchive = [UInt8](repeating: 0, count: 1024)

  package var name: RawPath
  package var kind: Kind
  package var link: RawPath = []
  package var size = 0
  var mode: UInt32 = 0
  var owner = FileOwner(uid: 0, gid: 0)
  /// The modification time, in seconds since 1970.
  var modified = 0

  /// The blocks that precede the member's content, in the GNU format.
  package var header: [UInt8] {
    Self.overflow(of: name, as: .longName) + Self.overflow(of: link, as: .longLink) + block
  }

  /// The zeros that fill the last block of the member's content.
  package var padding: [UInt8] { [UInt8](repeating: 0, count: -size & 511) }

  private static func overflow(of path: RawPath, as kind: Kind) -> [UInt8] {
    if path.count <= 100 { return [] }
    let record = TarMember(name: RawPath("././@LongLink".utf8), kind: kind, size: path.count + 1)
    return record.block + path + [0] + record.padding
  }

  private var block: [UInt8] {
    var block = [UInt8](repeating: 0, count: 512)
    func put(_ bytes: some Collection<UInt8>, at offset: Int) {
      block.replaceSubrange(offset..<offset + bytes.count, with: bytes)
    }
    put(name.prefix(100), at: 0)
    put(Self.field(Int(mode), width: 8), at: 100)
    put(Self.field(Int(owner.uid), width: 8), at: 108)
    put(Self.field(Int(owner.gid), width: 8), at: 116)
    put(Self.field(size, width: 12), at: 124)
    put(Self.field(max(0, modified), width: 12), at: 136)
    put(repeatElement(0x20, count: 8), at: 148)
    put([kind.rawValue], at: 156)
    put(link.prefix(100), at: 157)
    put("ustar  ".utf8, at: 257)
    put(Self.field(block.reduce(0) { $0 + Int($1) }, width: 7), at: 148)
    return block
  }

  /// Encodes a number in octal or, if that does not fit, in big-endian after the byte 0x80.
  private static func field(_ number: Int, width: Int) -> [UInt8] {
    let digits = String(number, radix: 8)
    let zeros = width - 1 - digits.count
    if zeros >= 0 { return Array("\(String(repeating: "0", count: zeros))\(digits)\0".utf8) }
    let shifts = stride(from: 8 * (width - 2), through: 0, by: -8)
    return [0x80] + shifts.map { UInt8(truncatingIfNeeded: number >> $0) }
  }
}

extension TarMember {
  package init(file name: String, size: Int) { self.init(name: Array(name.utf8), kind: .file, size: size) }

  package init(directory name: String) { self.init(name: Array(name.utf8), kind: .directory, mode: 0o755) }

  package init(hardLink name: String, to target: String) {
    self.init(name: Array(name.utf8), kind: .hardLink, link: Array(target.utf8))
  }
}
