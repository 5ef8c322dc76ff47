import ClusterModel
import Foundation
import Synchronization
import Testing

@testable import FileCopy
@testable import VolumeStorage

/// `root/` stands for a container, and `outside/` for the rest of its node.
struct FileCopyTests {
  private let scratch: Scratch
  private let root: FileRoot

  init() async throws {
    scratch = try Scratch()
    try await scratch.shell(
      """
      mkdir -p outside root/src/sub root/to/dir root/proc; echo secret >outside/a; cd root
      echo new >src/a; echo b >src/sub/b; echo old >to/file; touch proc/x
      ln -s /src/a link; ln -s ../../src up; ln -s loop loop; ln -s /to/dir into; ln -s \(scratch.base)/outside out
      """)
    root = try FileRoot(descriptor: open("\(scratch.base)/root", O_RDONLY | O_CLOEXEC), ofContainer: "web.1")
  }

  private func archive(_ path: String, follows: Bool = false) -> ArchiveSource {
    { try await TreeArchiver.archive(CopySource(path: path, followsLink: follows), in: root, to: $0) }
  }

  private func copy(
    _ source: String, to path: String, follows: Bool = false, as ownership: TreeExtractor.Ownership = .archive
  ) async throws {
    let destination = CopyDestination(path: path, sourceName: TreeArchiver.name(of: source))
    try await TreeExtractor.extract(archive(source, follows: follows), to: destination, in: root, ownership: ownership)
  }

  private func unpack(_ archive: @escaping ArchiveSource, name: String? = nil) async throws {
    let destination = CopyDestination(path: "/to", sourceName: name)
    try await TreeExtractor.extractDurably(archive, to: destination, in: root, ownership: .archive)
  }

  private func words(_ script: String) async throws -> String {
    try await scratch.shell(script).split(whereSeparator: \.isWhitespace).joined(separator: " ")
  }

  @Test(arguments: [
    ["src/a", "to/n", "n"], ["src/a", "to/file", "file"], ["src/a", "to/dir", "dir/a"], ["src/a", "into", "dir/a"],
    ["src", "to/n", "n/a"], ["src/", "to/n/", "n/a"], ["src", "to/dir", "dir/src/a"], ["src/.", "to/dir", "dir/a"],
    ["src/.", "to/n", "n/a"], ["up/", "to", "up/a"], ["/../up/a", "../to", "a"], ["src/sub/..", "to", "a"],
  ])
  func cpFollowsDockersPathRules(paths: [String]) async throws {
    try await copy(paths[0], to: paths[1])
    #expect(try await words("cd root/to; grep -rl new") == paths[2])
  }

  @Test(arguments: [
    ["src/a", "to/n/"], ["src/a", "to/n/a"], ["src", "to/file"], ["src/a/", "to"], ["missing", "to"], ["loop/a", "to"],
    ["out/a", "to"], ["../outside/a", "to"], ["src/a", "out"], ["proc/x", "to"], ["src/a", "to/file/"],
  ])
  func cpWithAWrongPathChangesNothing(paths: [String]) async throws {
    await #expect(throws: WarrenError.self) { try await copy(paths[0], to: paths[1]) }
    #expect(try await words("ls -A root/to; cat root/to/file outside/*") == "dir file old secret")
  }

  @Test func cpFollowsALinkOnlyOnRequest() async throws {
    try await copy("link", to: "to")
    try await copy("link", to: "to/dir", follows: true)
    #expect(try await words("readlink root/to/link; cat root/to/dir/link") == "/src/a new")
  }

  @Test func cpKeepsTheSetuidBitOnlyIfItAlsoSetsTheFilesOwner() async throws {
    try await scratch.shell("chown 5:6 root/src/a; chmod 4750 root/src/a")
    try await copy("src/a", to: "to/1")
    try await copy("src/a", to: "to/2", as: .fixed(FileOwner(uid: 7, gid: 8)))
    try await copy("src/a", to: "to/3", as: .caller)
    #expect(try await words("stat -c %u:%g:%a root/to/[123]") == "5:6:4750 7:8:4750 0:0:750")
  }

  @Test(arguments: ["--format=gnu", "--format=posix", "--gzip"])
  func cpArchivesRoundTripThroughGNUTar(format: String) async throws {
    try await scratch.shell(
      """
      mkdir back; cd root/src; long=$(printf %0200d 1); mkdir $long; seq 100000 >$long/$long; ln $long/$long hard
      ln -s $long/$long soft; mkfifo pipe; touch "$(printf 'caf\\351')"; chown -h 3000000:7 a soft sub; chmod 500 sub
      touch -d @1000 a sub
      """)
    try await unpack(scratch.output(of: "tar -C root \(format) -c src"))
    _ = try await Tar.extract(archive("to/src/."), into: "\(scratch.base)/back")
    let original = try await Tar.checksum(of: "\(scratch.base)/root/src")
    #expect(try await Tar.checksum(of: "\(scratch.base)/back") == original)
    #expect(try await words("stat -c %Y back/a back/sub") == "1000 1000")
  }

  @Test(arguments: [0, 100, 512, 5000])
  func unpackingATruncatedArchiveLeavesTheExistingFileUnchanged(bytes: Int) async throws {
    let cut = scratch.output(of: "seq 9999 >file; tar -cf whole file; head -c \(bytes) whole")
    await #expect(throws: WarrenError.self) { try await unpack(cut) }
    #expect(try await words("ls -A root/to; cat root/to/file") == "dir file old")
  }

  @Test func noArchiveMemberIsWrittenOutsideTheDestination() async throws {
    func member(_ name: String, _ kind: TarMember.Kind = .file, _ link: String = "") -> TarMember {
      TarMember(name: RawPath(name.utf8), kind: kind, link: RawPath(link.utf8))
    }
    let link = member("n/l", .symbolicLink, "\(scratch.base)/outside")
    let strays = [
      member("n/l/a"), member("n/l", .directory), member("n/../../../outside/a"), member("n/h", .hardLink, "n/l/a"),
      member("n/h", .hardLink, "file"), member("file"), member("n/device", .other),
    ]
    for stray in strays {
      let bytes = link.header + stray.header + TarMember.endOfArchive
      await #expect(throws: WarrenError.self) { try await unpack({ try await $0(bytes) }, name: "n") }
    }
    #expect(try await words("ls -A root/to/n; cat outside/* root/to/file") == "l secret old")
  }

  @Test func aCopyDoesNotWriteThroughADirectoryReplacedByALink() async throws {
    let archive: ArchiveSource = { write in
      try await write(TarMember(name: RawPath("dir".utf8), kind: .directory).header)
      try await scratch.shell("mv root/to/dir root/to/moved; ln -s $PWD/outside root/to/dir")
      try await write(TarMember(name: RawPath("dir/a".utf8), kind: .file).header + TarMember.endOfArchive)
    }
    // Extract directly, because the writes of `unpack` return before the piece is extracted.
    let destination = CopyDestination(path: "/to", sourceName: nil)
    try await TreeExtractor.extract(archive, to: destination, in: root, ownership: .archive)
    #expect(try await words("cat outside/*; ls root/to/moved") == "secret a")
  }

  @Test func aCopyDoesNotReadThroughADirectoryReplacedByALink() async throws {
    try await scratch.shell("for name in a c; do seq 99999 >root/src/$name; echo secret >outside/$name; done")
    try await unpack { write in
      try await archive("src")({ piece in
        try await scratch.shell("[ -L root/src ] || { mv root/src root/moved; ln -s $PWD/outside root/src; }")
        try await write(piece)
      })
    }
    #expect(try await words("tail -qn1 root/to/src/[ac]") == "99999 99999")
  }

  @Test func manyFilesAreFlushedTogetherBeforeTheyReplaceTheOldOnes() async throws {
    try await scratch.shell(
      """
      cd root; mkdir many to/many; for n in $(seq 300); do echo new >many/$n; echo old >to/many/$n; done
      touch -d 2020-01-01 many
      """)
    let oldFiles = Mutex<[Int]>([])
    let base = "\(scratch.base)/root/to/many"
    let destination = CopyDestination(path: "/to", sourceName: "many")
    try await TreeExtractor.extract(archive("many"), to: destination, in: root, ownership: .archive) { _ in
      let count = try (1...300).count { try String(contentsOfFile: "\(base)/\($0)", encoding: .utf8) == "old\n" }
      oldFiles.withLock { $0.append(count) }
      #expect(try FileManager.default.contentsOfDirectory(atPath: base).count == 300, "no waiting file has a name")
    }
    #expect(oldFiles.withLock { $0 } == [300, 44, 0])
    #expect(try await words("cd root/to; diff -r many ../many; date -r many +%Y") == "2020")
  }

  @Test func replacingManyFilesNeedsRoomForOnlyOneMore() async throws {
    try await scratch.useSmallDisk()
    try await scratch.shell("seq 130000 | split -b 20k - root/src/; cp -r root/src volumes; echo newer >root/src/a")
    let disk = try FileRoot(descriptor: open("\(scratch.base)/volumes", O_RDONLY | O_CLOEXEC), ofContainer: "web.1")
    let destination = CopyDestination(path: "/", sourceName: "src")
    try await TreeExtractor.extractDurably(archive("src"), to: destination, in: disk, ownership: .archive)
    #expect(try await words("diff -r root/src volumes/src; cat volumes/src/a") == "newer")
  }

  @Test func aHardLinkRefersToTheNewFileThatReplacesAnOldOne() async throws {
    try await scratch.shell("cd root; ln src/a src/c; mkdir to/src; echo old | tee to/src/a >to/src/c")
    try await unpack(archive("src"), name: "src")
    #expect(try await words("cd root/to/src; cat a c; stat -c %h a") == "new new 2")
  }

  @Test func aFileThatShrinksFailsTheCopy() async throws {
    try await scratch.shell("seq 99999 >root/src/a")
    let error = await #expect(throws: WarrenError.self) {
      try await archive("src/a")({ _ in try await scratch.shell(": >root/src/a") })
    }
    #expect(error?.message.contains("shrank") == true)
  }

  @Test func aLocalDestinationThatIsALinkIsRefused() async throws {
    let destination = CopyDestination(path: "\(scratch.base)/root/out", sourceName: "a")
    await #expect(throws: WarrenError.self) {
      try await TreeExtractor.extract(archive("src/a"), to: destination, in: FileRoot(), ownership: .caller)
    }
    #expect(try await words("cat outside/*") == "secret")
  }
}
