import ImageArchives
import OCI
import Testing

@testable import ClientKit
@testable import FileCopy

@Suite struct ThinArchiveTests {
  private static let known = [UInt8](repeating: 1, count: 5000)
  private static let files: [(name: String, content: [UInt8])] = [
    ("old/layer.tar", known), ("new/layer.tar", [UInt8](repeating: 2, count: 700)),
    ("manifest.json", Array("[\(String(repeating: " ", count: 100))]".utf8)),
  ]

  private let archive =
    files.flatMap { file in
      let member = TarMember(name: Array(file.name.utf8), kind: .file, size: file.content.count)
      return member.header + file.content + member.padding
    } + TarMember.endOfArchive

  private func rewritten(_ input: [UInt8], chunk: Int, isOnNode: @escaping @Sendable (Digest) -> Bool) async throws
    -> [UInt8]
  {
    let chunks = stride(from: 0, to: input.count, by: chunk).map { Array(input[$0...].prefix(chunk)) }
    var reader = chunks.makeIterator()
    var thin = ThinArchive(digests: ThinArchive.digests { reader.next() }, isOnNode: isOnNode)
    var output: [UInt8] = []
    for chunk in chunks { output += try await thin.rewrite(chunk) }
    return output + thin.end
  }

  @Test(arguments: [513, 4096, 1 << 20]) func anImageArchiveOmitsOnlyLayersThatTheNodeHas(chunk: Int) async throws {
    #expect(try await rewritten(archive, chunk: chunk) { _ in false } == archive)
    let digest = Digest(of: Self.known)
    var scanner = TarScanner()
    let events = try scanner.events(in: await rewritten(archive, chunk: chunk) { $0 == digest })
    let members = events.compactMap { if case .member(let member) = $0 { member } else { nil } }
    try #require(members.map(\.size) == [0, 700, 102])
    let omitted = OmittedLayer(link: String(decoding: members[0].link, as: UTF8.self))
    #expect(omitted?.digest == digest && omitted?.size == 5000)
  }

  @Test func aCompressedImageArchiveIsSentUnchanged() async throws {
    let gzip: [UInt8] = [0x1f, 0x8b] + Self.known
    #expect(try await rewritten(gzip, chunk: 1024) { _ in true } == gzip)
  }
}
