import ClusterModel
import FileCopy
import OCI

import struct Crypto.SHA256

/// Filters an uncompressed image archive as it is read, and leaves out the layers that the node already has.
struct ThinArchive {
  private enum Member {
    /// The tar entry's header is not sent yet, because its first bytes must show whether the entry is a layer.
    case undecided(TarMember, head: [UInt8])
    case copied(TarMember, bytesLeft: Int)
    case omitted
  }

  /// The content digests of tar entries by entry name, for archives that do not name their entries by digest.
  private let digests: [[UInt8]: Digest]
  private let isOnNode: @Sendable (Digest) async -> Bool
  private var scanner = TarScanner()
  private var member = Member.omitted
  private var isFirstChunk = true
  /// Whether the archive is passed on unchanged, because it is compressed or damaged. The node reports any damage.
  private var isOpaque = false

  init(digests: [[UInt8]: Digest], isOnNode: @escaping @Sendable (Digest) async -> Bool) {
    self.digests = digests
    self.isOnNode = isOnNode
  }

  /// Computes the digest of each tar entry that is not named by its digest. Stops at input that is not plain tar.
  static func digests(reading next: () throws -> [UInt8]?) rethrows -> [[UInt8]: Digest] {
    var scanner = TarScanner()
    var hashes: [[UInt8]: SHA256] = [:]
    var name: [UInt8]?
    while let chunk = try next(), let events = try? scanner.events(in: chunk) {
      for event in events {
        switch event {
        case .member(let member):
          name = digest(inName: member.name) == nil ? member.name : nil
          if let name { hashes[name] = SHA256() }
        case .content(let bytes): if let name { hashes[name]?.update(data: bytes) }
        }
      }
    }
    return hashes.compactMapValues { try? Digest(hex: Hexadecimal.text($0.finalize())) }
  }

  /// Takes the next chunk of the archive, and returns the bytes to upload, without layers that the node already has.
  mutating func rewrite(_ chunk: [UInt8]) async throws -> [UInt8] {
    if exchange(&isFirstChunk, with: false) {
      var probe = scanner
      isOpaque = chunk.count < 512 || (try? probe.events(in: chunk)) == nil
    }
    if isOpaque { return chunk }
    var output: [UInt8] = []
    for event in try scanner.events(in: chunk) {
      switch (event, member) {
      case (.member(let next), _) where next.size == 0: output += next.header
      case (.member(let next), _): member = .undecided(next, head: [])
      case (.content(let bytes), .undecided(let file, let head)): output += await decide(file, head: head + bytes)
      case (.content(let bytes), .copied(let file, let bytesLeft)): output += copy(bytes[...], of: file, bytesLeft)
      case (.content, .omitted): break
      }
    }
    return output
  }

  /// The end-of-archive marker to send last. Empty if the input is passed through with its own marker. Also empty if
  /// the input was truncated, so that the node detects the truncation.
  var end: [UInt8] { isOpaque || (try? scanner.finish()) == nil ? [] : TarMember.endOfArchive }

  private mutating func decide(_ file: TarMember, head: [UInt8]) async -> [UInt8] {
    if head.count < min(file.size, OmittedLayer.magicBytes) {
      member = .undecided(file, head: head)
      return []
    }
    // Never skip a JSON file, even if the node has it: the leader reads the image's manifests from the upload.
    let isDocument = file.size < 32 || "{[ \n".utf8.contains(head[0])
    guard file.kind == .file, !isDocument, let digest = Self.digest(inName: file.name) ?? digests[file.name],
      await isOnNode(digest)
    else { return file.header + copy(head[...], of: file, file.size) }
    var link = file
    link.kind = .hardLink
    link.link = Array(OmittedLayer(digest: digest, size: Int64(file.size), head: head).link.utf8)
    link.size = 0
    member = .omitted
    return link.header
  }

  private mutating func copy(_ bytes: ArraySlice<UInt8>, of file: TarMember, _ bytesLeft: Int) -> [UInt8] {
    member = .copied(file, bytesLeft: bytesLeft - bytes.count)
    return Array(bytes) + (bytesLeft == bytes.count ? file.padding : [])
  }

  private static func digest(inName name: [UInt8]) -> Digest? {
    let path = String(decoding: name, as: UTF8.self).trimmingPrefix("./")
    return path.hasPrefix("blobs/sha256/") ? try? Digest(hex: String(path.dropFirst("blobs/sha256/".count))) : nil
  }
}
