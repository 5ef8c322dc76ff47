package import ClusterModel

/// Splits an uncompressed tar stream into its members.
///
/// The scanner also detects truncation, which GNU tar misses if the stream is empty or ends between two members. It
/// must parse every header to tell the end marker from a file that ends in zeros.
/// https://www.gnu.org/software/tar/manual/html_node/Standard.html
package struct TarScanner: Sendable {
  /// Facts about the member names in an archive.
  package struct Summary: Sendable {
    /// The distinct depths of the names. A depth counts path components other than `.`, so `./` has depth 0.
    package var depths: Set<Int> = []
    /// Whether every name begins with `./`.
    package var hasDotPrefix = true
  }

  package enum Event {
    case member(TarMember)
    /// A piece of the latest member's content.
    case content(ArraySlice<UInt8>)
  }

  private enum Part {
    case header
    /// A block that continues the header of a sparse file in the old GNU format.
    case sparseMap(contentBytes: Int)
    case paxHeader(bytes: Int)
    case longName(bytes: Int)
    case longLink(bytes: Int)
  }

  private static let blockBytes = 512
  private static let zeros = [UInt8](repeating: 0, count: blockBytes)
  private static let largestExtendedHeader = 64 << 20
  private static let otherFormats: [(name: String, magic: [UInt8], advice: String)] = [
    ("xz", [0xfd, 0x37, 0x7a, 0x58, 0x5a, 0], "pipe it in: xz -dc FILE"),
    ("bzip2", Array("BZh".utf8), "pipe it in: bzip2 -dc FILE"),
    ("lz4", [0x04, 0x22, 0x4d, 0x18], "pipe it in: lz4 -dc FILE"),
    ("zip", [0x50, 0x4b, 3, 4], "unzip it into DIR, then run: tar -C DIR -c ."),
  ]

  private let use: ArchiveUse
  private var summary = Summary()
  private var part = Part.header
  /// The bytes of `part` that have arrived so far.
  private var pending: [UInt8] = []
  private var bytesToSkip = 0
  /// How many of `bytesToSkip` are a member's content rather than padding.
  private var contentLeft = 0
  private var events: [Event] = []
  private var hasHeader = false
  /// The number of all-zero blocks since the last header.
  private var zeroBlocks = 0
  /// The values from extended headers, which apply to the next member.
  private var nextName: [UInt8]?
  private var nextLink: [UInt8]?
  private var nextSize: Int?
  private var nextNumbers: [String: Int] = [:]
  private var isNextSparse = false

  package init(for use: ArchiveUse = .volumeImport) { self.use = use }

  package mutating func scan(_ piece: [UInt8]) throws(WarrenError) { _ = try events(in: piece) }

  package mutating func events(in piece: [UInt8]) throws(WarrenError) -> [Event] {
    var rest = piece[...]
    while !rest.isEmpty {
      let skipped = min(bytesToSkip, rest.count)
      bytesToSkip -= skipped
      let content = rest.prefix(contentLeft)
      contentLeft -= content.count
      if !content.isEmpty { events.append(.content(content)) }
      let taken = rest.dropFirst(skipped).prefix(partBytes - pending.count)
      rest = rest.dropFirst(skipped + taken.count)
      pending += taken
      guard pending.count == partBytes else { continue }
      try read(pending)
      pending.removeAll(keepingCapacity: true)
    }
    return exchange(&events, with: [])
  }

  /// - Throws: `invalidArgument` unless the stream was a whole archive with at least one member.
  package func finish() throws(WarrenError) -> Summary {
    if pending.contains(where: { $0 != 0 }), !hasHeader || zeroBlocks >= 2 { throw notAHeader(pending) }
    if !hasHeader, zeroBlocks == 0 { throw use.badArchive("is empty", "check the command that made it") }
    if hasHeader, zeroBlocks < 2 { throw use.badArchive("is cut off", "copy or export it again") }
    if summary.depths.isEmpty { throw use.badArchive("has no members", "check the command that made it") }
    return summary
  }

  private var partBytes: Int {
    switch part {
    case .header, .sparseMap: Self.blockBytes
    case .paxHeader(let bytes), .longName(let bytes), .longLink(let bytes): Self.padded(bytes)
    }
  }

  private mutating func read(_ bytes: [UInt8]) throws(WarrenError) {
    switch part {
    case .header: return try readHeader(bytes)
    case .sparseMap(let contentBytes):
      if bytes[504] != 0 { return }
      bytesToSkip = contentBytes
    case .paxHeader(let count): try readPaxRecords(bytes.prefix(count))
    case .longName(let count): nextName = Array(bytes.prefix(count).prefix { $0 != 0 })
    case .longLink(let count): nextLink = Array(bytes.prefix(count).prefix { $0 != 0 })
    }
    part = .header
  }

  private mutating func readHeader(_ block: [UInt8]) throws(WarrenError) {
    if block == Self.zeros {
      zeroBlocks += 1
      return
    }
    guard Self.hasValidChecksum(block), let size = Self.number(block[124..<136]) else { throw notAHeader(block) }
    hasHeader = true
    zeroBlocks = 0
    let type = Unicode.Scalar(block[156])
    switch type {
    case "x", "X", "L", "K":
      guard size <= Self.largestExtendedHeader else { throw damaged }
      if size == 0 { return }
      part = type == "L" ? .longName(bytes: size) : type == "K" ? .longLink(bytes: size) : .paxHeader(bytes: size)
    // A global header or a volume label is not a member.
    case "g", "V": bytesToSkip = Self.padded(size)
    default:
      var member = member(in: block)
      // Links, devices, directories and pipes have no content, whatever their size field says.
      member.size = ("1"..."6").contains(type) ? 0 : nextSize ?? size
      let contentBytes = Self.padded(member.size)
      if type == "S", block[482] != 0 {
        part = .sparseMap(contentBytes: contentBytes)
      } else {
        bytesToSkip = contentBytes
        contentLeft = member.size
      }
      addMember(member.name)
      events.append(.member(member))
      nextName = nil
      nextLink = nil
      nextSize = nil
      nextNumbers = [:]
      isNextSparse = false
    }
  }

  private func member(in block: [UInt8]) -> TarMember {
    let kind = block[156] == 0 ? .file : TarMember.Kind(rawValue: block[156]) ?? .other
    var member = TarMember(name: nextName ?? Self.name(in: block), kind: isNextSparse ? .other : kind)
    member.link = nextLink ?? Array(block[157..<257].prefix { $0 != 0 })
    member.mode = UInt32((Self.number(block[100..<108]) ?? 0) & 0o7777)
    member.owner.uid = UInt32(clamping: nextNumbers["uid"] ?? Self.number(block[108..<116]) ?? 0)
    member.owner.gid = UInt32(clamping: nextNumbers["gid"] ?? Self.number(block[116..<124]) ?? 0)
    member.modified = nextNumbers["mtime"] ?? Self.number(block[136..<148]) ?? 0
    return member
  }

  private mutating func addMember(_ name: [UInt8]) {
    let components = name.split(separator: UInt8(ascii: "/"))
    let dot = [UInt8(ascii: ".")][...]
    summary.depths.insert(components.count { $0 != dot })
    if components.first != dot { summary.hasDotPrefix = false }
  }

  /// Each record is `LENGTH KEY=VALUE\n`.
  private mutating func readPaxRecords(_ bytes: ArraySlice<UInt8>) throws(WarrenError) {
    var rest = bytes
    while let first = rest.first, first != 0 {
      let digits = rest.prefix { $0 != UInt8(ascii: " ") }
      guard let length = Int(String(decoding: digits, as: UTF8.self)), length > digits.count, length <= rest.count
      else { throw damaged }
      let record = rest.prefix(length).dropFirst(digits.count + 1).dropLast()
      rest = rest.dropFirst(length)
      let key = record.prefix { $0 != UInt8(ascii: "=") }
      let value = record.dropFirst(key.count + 1)
      let keyword = String(decoding: key, as: UTF8.self)
      if keyword.hasPrefix("GNU.sparse.") { isNextSparse = true }
      switch keyword {
      case "GNU.sparse.name": nextName = Array(value)
      case "path": nextName = nextName ?? Array(value)
      case "linkpath": nextLink = Array(value)
      case "uid", "gid", "mtime":
        nextNumbers[keyword] = Int(String(decoding: value, as: UTF8.self).prefix { $0 != "." })
      case "size":
        guard let size = Int(String(decoding: value, as: UTF8.self)), (0..<1 << 62).contains(size) else {
          throw damaged
        }
        nextSize = size
      default: break
      }
    }
  }

  private var damaged: WarrenError { use.badArchive("is damaged", "copy or export it again") }

  private func notAHeader(_ bytes: [UInt8]) -> WarrenError {
    if hasHeader {
      return zeroBlocks < 2 ? damaged : use.badArchive("has other data after its end", "check the file")
    }
    if let format = Self.otherFormats.first(where: { bytes.starts(with: $0.magic) }) {
      let advice = "\(format.advice) | \(use.command)"
      return use.badArchive("is in the \(format.name) format, which Warren does not read", advice)
    }
    return use.badArchive("is not a tar archive", "make one with: tar -C DIR -cf FILE .")
  }

  private static func padded(_ bytes: Int) -> Int { (bytes + blockBytes - 1) / blockBytes * blockBytes }

  private static func name(in block: [UInt8]) -> [UInt8] {
    let name = Array(block[0..<100].prefix { $0 != 0 })
    // Only POSIX headers have a name prefix. The GNU format stores other fields there.
    guard block[257..<263].elementsEqual("ustar\0".utf8), block[345] != 0 else { return name }
    return Array(block[345..<500].prefix { $0 != 0 }) + [UInt8(ascii: "/")] + name
  }

  /// The checksum is the sum of the header's bytes, counting the checksum field as spaces. Old programs treat the bytes
  /// as signed.
  private static func hasValidChecksum(_ block: [UInt8]) -> Bool {
    let field = block[148..<156]
    guard let stored = number(field) else { return false }
    let sum = block.reduce(0) { $0 &+ Int($1) } - field.reduce(0) { $0 + Int($1) } + field.count * 0x20
    return stored == sum || stored == sum - 256 * block.count { $0 >= 0x80 }
  }

  /// Decodes a number that is in octal, or in big-endian after the byte 0x80.
  private static func number(_ field: ArraySlice<UInt8>) -> Int? {
    if field.first == 0x80 {
      let bytes = field.dropFirst().drop { $0 == 0 }
      return bytes.count < 8 ? bytes.reduce(0) { $0 << 8 | Int($1) } : nil
    }
    let digits = field.drop { $0 == 0x20 }.prefix { $0 != 0x20 && $0 != 0 }
    return digits.allSatisfy { $0 >= 0x30 && $0 < 0x38 } ? digits.reduce(0) { $0 << 3 | Int($1 & 7) } : nil
  }
}
