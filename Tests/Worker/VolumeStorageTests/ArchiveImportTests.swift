import ClusterModel
import FileCopy
import Foundation
import Testing

@testable import VolumeStorage

struct ArchiveImportTests {
  private let node: Scratch

  init() async throws {
    node = try Scratch()
    try await node.shell(
      """
      mkdir -p in/site/css empty; echo x >in/site/f; echo y >in/site/css/g; head -c 2048 /dev/zero >in/site/zeros
      chown 33:34 in/site; chmod 750 in/site
      """)
  }

  @discardableResult
  private func load(_ command: String, strip: Int = 0, replaces: String? = nil) async throws -> [String] {
    var request = VolumeImport(VolumeCopy(dataID: "a", name: "data"))
    request.stripComponents = strip
    request.replaces = replaces
    return try await node.directories.import(request, from: node.output(of: command))
  }

  @Test(arguments: [
    ("true", "is empty"), ("true | gzip", "is empty"), ("true | zstd", "is empty"),
    ("echo text | gzip", "is not a tar archive"), ("seq 9999 | zstd", "is not a tar archive"),
    ("(seq 999; head -c 9999 /dev/zero)", "is not a tar archive"), ("tar -cz in | zstd", "is not a tar archive"),
    ("tar -c -T /dev/null", "has no members"), ("tar -cz -T /dev/null", "has no members"),
    ("tar -C in/site -c f zeros | head -c 1024 | zstd", "is cut off"),
    ("tar -C in/site -c f zeros | head -c 2000 | gzip", "is cut off"),
    ("tar -C in/site -c zeros f | head -c 2560", "is cut off"),
    ("tar -C in/site -c f | head -c 1536", "is cut off"),
    ("(tar -c in; tar -C in/site -c f zeros | head -c 1024)", "is cut off"),
    ("tar -cz in | head -c -4", "is cut off or damaged"), ("tar -c in | zstd | head -c -2", "is cut off or damaged"),
    ("(tar -cz in; echo junk)", "is cut off or damaged"), ("(tar -c in | zstd; echo junk)", "is cut off or damaged"),
    ("(tar -c in; echo junk)", "has other data after its end"),
    ("(tar -c in; seq 999) | gzip", "has other data after its end"),
    ("tar -c in | sed s/css/CSS/", "is damaged"),
    (#"printf '\3757zXZ\0 and so on'"#, "xz -dc"), ("printf BZh91AY", "bzip2 -dc"), (#"printf 'PK\3\4'"#, "unzip"),
  ])
  func anIncompleteArchiveIsRefused(command: String, words: String) async throws {
    let error = await #expect(throws: WarrenError.self) { try await load(command) }
    #expect(error?.code == .invalidArgument)
    #expect(error?.message.contains(words) == true, "\(error?.message ?? "")")
    #expect(try await node.shell("ls volumes") == "")
  }

  @Test(arguments: [
    "tar -C in/site -c . | zstd", "tar -C in/site -c --format=v7 .", "tar -C in/site -c --format=posix . | gzip",
    "(tar -C in/site -cz f; tar -C in/site -cz css zeros)", "(tar -C in/site -cz .; head -c 999 /dev/zero)",
    "tar -C in/site -c -V label --pax-option=comment=c --format=posix .", "(tar -C in/site -c .; head -c 9 /dev/zero)",
  ])
  func aCompleteArchiveIsImportedWithoutWarnings(command: String) async throws {
    #expect(try await load(command) == [])
    try await node.shell("diff -r in/site volumes/a/data")
  }

  @Test(arguments: ["--format=gnu", "--format=posix", "--format=posix --sparse-version=0.0"])
  func longNamesAndSparseFilesAreImported(format: String) async throws {
    try await node.shell(
      """
      cd in/site; long=$(printf %0150d 0); echo z >$long; ln -s $long link; ln $long hard; echo x >BZh
      for i in $(seq 30); do echo $i | dd of=holes bs=64k seek=$i status=none; done
      """)
    try await load("tar -C in/site -c --sparse \(format) BZh .")
    #expect(try await node.shell("diff -r in/site volumes/a/data && echo same") == "same\n")
  }

  @Test(arguments: ["cat", "gzip", "zstd"]) func anArchiveIsImportedInPiecesOfAnySize(filter: String) async throws {
    try await node.shell("tar -C in/site -c -b1 --format=posix f | \(filter) >archive")
    let bytes = try Data(contentsOf: URL(filePath: "\(node.base)/archive"))
    try await node.directories.import(VolumeImport(VolumeCopy(dataID: "a", name: "data"))) { write in
      try await write([])
      for byte in bytes.prefix(5) { try await write([byte]) }
      for start in stride(from: 5, to: bytes.count, by: 101) { try await write(Array(bytes[start...].prefix(101))) }
    }
    #expect(try await node.shell("cat volumes/a/data/f") == "x\n")
  }

  @Test func anArchiveCutAnywhereBeforeItsEndMarkerIsRefused() async throws {
    try await node.shell("tar -c -b1 --format=posix in >archive")
    let bytes = Array(try Data(contentsOf: URL(filePath: "\(node.base)/archive")))
    var scanner = TarScanner()
    for start in stride(from: 0, to: bytes.count, by: 256) {
      #expect(throws: WarrenError.self) { try scanner.finish() }
      try scanner.scan(Array(bytes[start..<start + 256]))
    }
    #expect(try scanner.finish().depths == [1, 2, 3, 4])
  }

  @Test func importingAnEmptyArchiveCreatesAnEmptyVolumeAndWarns() async throws {
    #expect(try await load("tar -C empty -c .") == ["the archive holds no files, so the volume is empty"])
    #expect(await node.directories.list("a", withSizes: false).map(\.isEmpty) == [true])
  }

  @Test(arguments: [("-C in site", 1), ("-C in ./site", 2), ("-C in .", 2), ("in", 2), ("./in/site", 3)])
  func importingAnArchiveWithOneTopDirectorySuggestsStripComponents(members: String, count: Int) async throws {
    #expect(try await load("tar -c \(members)").first?.hasSuffix("--strip-components \(count)") == true)
    try await node.directories.delete("a")
    #expect(try await load("tar -c \(members)", strip: count) == [])
    let top = try await node.shell("diff -r in/site volumes/a/data; cd volumes/a; stat -c '%u:%g %a' data; ls")
    #expect(top == "33:34 750\ndata\nname\nrecord.json\n")
  }

  @Test(arguments: [
    ("tar -C in/site -c f css", #""f", which --strip-components 1 would drop"#), ("tar -c empty", "nothing left"),
    ("tar -c empty in", "would merge"), ("ln -s $PWD/in link; tar -c link", "would drop"),
  ])
  func stripComponentsIsRefusedIfItWouldLoseOrMergeFiles(command: String, words: String) async throws {
    let error = await #expect(throws: WarrenError.self) { try await load(command, strip: 1) }
    #expect(error?.message.contains(words) == true, "\(error?.message ?? "")")
    #expect(try await node.shell("ls volumes; ls in") == "site\n")
  }

  @Test(arguments: [
    ("-C in/site f", 0, "70:71 2700"), ("-C in site/f", 1, "70:71 2700"), ("-C in/site .", 0, "33:34 750"),
  ])
  func anImportKeepsTheVolumeOwnerIfTheArchiveHasNoRootEntry(members: String, strip: Int, top: String) async throws {
    try await node.directories.make("old", name: "data")
    try await node.shell("chown 70:71 volumes/old/data; chmod 2700 volumes/old/data")
    try await load("tar -c \(members)", strip: strip, replaces: "old")
    #expect(try await node.shell("stat -c '%u:%g %a' volumes/a/data") == "\(top)\n")
  }

  @Test(arguments: ["cat", "zstd"]) func anImportOnAFullDiskSuggestsEmptyingTheTrash(filter: String) async throws {
    try await node.useSmallDisk()
    try await node.directories.make("old", name: "logs")
    try await node.shell("head -c 600K /dev/urandom >volumes/old/data/f; head -c 4M /dev/urandom >in/big")
    try await node.directories.trash.add(VolumeCopy(dataID: "old", name: "logs"))
    let error = await #expect(throws: WarrenError.self) { try await load("tar -c in | \(filter)") }
    #expect(error?.message.contains("disk is full") == true, "\(error?.message ?? "")")
    #expect(error?.message.contains("warren volume delete --now old.data") == true)
    #expect(try await node.shell("ls volumes") == "old.trash\n")
  }
}
