import ClusterModel
import Foundation
import Synchronization
import Testing

@testable import VolumeStorage

/// Needs root. The original is the directory `source`, and its copy is `volumes/v.copy/data`.
@Suite struct CopyStoreTests {
  private let scratch: Scratch
  private let store: CopyStore

  init() async throws {
    scratch = try Scratch()
    store = CopyStore(directories: scratch.directories, settleTime: .milliseconds(50))
    try await scratch.shell("mkdir source")
  }

  private func locate(_ path: String = "source") async throws -> OriginalData {
    try await store.locate("v", name: "v", hostPath: "\(scratch.base)/\(path)")
  }

  /// Makes a copy after letting the files settle, so that their stamps are trusted.
  /// - Returns: whether the copy needed a freeze.
  @discardableResult private func copy(_ path: String = "source") async throws -> Bool {
    try await scratch.shell("sleep 0.1")
    let froze = Mutex(false)
    try await store.withCopy(of: ["v": try await locate(path)]) { work in
      froze.withLock { $0 = true }
      try await work()
    } _: { _ in
    }
    return froze.withLock { $0 }
  }

  /// Makes a copy in which no file counts as settled.
  private func copyBusy(freeze: CopyStore.Freeze) async throws {
    let busy = CopyStore(directories: scratch.directories, settleTime: .seconds(3600))
    try await busy.withCopy(of: ["v": try await locate()], freeze: freeze) { _ in }
  }

  private func expectEqual(sourceLocation: SourceLocation = #_sourceLocation) async throws {
    let describe = """
      find . -printf '%p %y %m %U:%G %n %T@ %l\\n' | sort
      tar -c --sort=name --xattrs --xattrs-include='*' \
        --pax-option=exthdr.name=h,delete=atime,delete=ctime . | cksum
      """
    let original = try await scratch.shell("cd source; \(describe)")
    let copied = try await scratch.shell("cd volumes/v.copy/data; \(describe)")
    #expect(copied == original, sourceLocation: sourceLocation)
  }

  @Test func aCopyKeepsEveryKindOfFileAndAttribute() async throws {
    try await scratch.shell(
      """
      cd source; mkdir d; echo a >a; ln a d/hard; echo x >"$(printf 'n\\377')"; mkfifo pipe; mknod null c 1 3
      ln -s nowhere link; ln link d/link; chown -h 7:8 link a .; chmod 4750 a; chmod 1730 .; touch -d 1960-01-01 d
      truncate -s 20M sparse; echo end >>sparse
      python3 -c 'import os, socket
      os.setxattr(".", "user.top", b"1"); os.setxattr("d", "user.empty", b"")
      os.setxattr("link", "trusted.x", b"2", follow_symlinks=False)
      os.setxattr("a", "security.capability", bytes([1, 0, 0, 2, 0, 32]) + bytes(14))
      socket.socket(socket.AF_UNIX).bind("socket")'
      """)
    try await copy()
    try await expectEqual()
    try await scratch.shell("test $(stat -c %b volumes/v.copy/data/sparse) -lt 100")
    try await scratch.shell("python3 -c 'import os; os.removexattr(\"source\", \"user.top\")'")
    try await copy()
    try await expectEqual()
  }

  @Test(
    arguments: [
      "touch -r b ../time; echo c >b; touch -r ../time b", "rm a; echo new >a", "ln -f a b", "mv d e",
      "mv a t; mv b a; mv t b", "rm -r d; echo file >d", "rm b; mkdir b; touch b/c", "ln -sfn b link",
      "rm link; mkdir link; touch link/planted", "truncate -s 5000 big", "fallocate -p -o 4096 -l 256K big",
      "chown 5 d/hard; chmod 700 .", "rm -r ./*",
    ], [false, true])
  func copyingAgainAppliesEveryKindOfChangeInTheSource(_ change: String, justBeforeTheFreeze: Bool) async throws {
    try await scratch.shell(
      """
      mkdir outside; cd source; mkdir d; echo a >a; echo b >b; ln a d/hard; ln -s \(scratch.base)/outside link
      head -c 400000 /dev/urandom >big
      """)
    try await copy()
    if justBeforeTheFreeze {
      try await scratch.shell("touch source/busy")
      try await copyBusy { [scratch] work in
        try await scratch.shell("cd source; \(change)")
        try await work()
      }
    } else {
      try await scratch.shell("cd source; \(change)")
      try await copy()
    }
    try await expectEqual()
    #expect(try await scratch.shell("ls outside") == "")
  }

  @Test func copyingUnchangedDataNeitherFreezesTheContainerNorWritesAnything() async throws {
    try await scratch.shell("mkdir source/d; echo a >source/a; ln source/a source/d/b")
    #expect(try await copy() == false)
    let times = "find volumes/v.copy -mindepth 1 -printf '%p %i %C@\\n'"
    let before = try await scratch.shell(times)
    #expect(try await copy() == false)
    #expect(try await scratch.shell(times) == before)
  }

  @Test func aCopyIncludesUnflushedWritesToAMemoryMappedFile() async throws {
    try await scratch.shell("truncate -s 4096 source/mapped")
    let file = open("\(scratch.base)/source/mapped", O_RDWR | O_CLOEXEC)
    defer { close(file) }
    let page = try #require(mmap(nil, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0))
    defer { munmap(page, 4096) }
    for value in UInt8(1)...3 {
      page.storeBytes(of: value, as: UInt8.self)
      try await copy()
      try await expectEqual()
    }
  }

  @Test func aSingleLargeFileIsCopied() async throws {
    for _ in 0..<2 {
      try await scratch.shell("head -c 17000001 /dev/urandom >file")
      try await copy("file")
      try await scratch.shell("cmp file volumes/v.copy/data")
    }
  }

  @Test func changesToALargeFileAreCopiedBeforeTheContainerIsFrozen() async throws {
    try await scratch.shell("head -c 9000001 /dev/urandom >source/big")
    try await copy()
    try await scratch.shell("printf ab | dd of=source/big bs=1 seek=5000000 conv=notrunc")
    try await copyBusy { [scratch] work in
      try await scratch.shell("cmp source/big volumes/v.copy/data/big; echo more >>source/big")
      try await work()
    }
    try await expectEqual()
  }

  @Test func theNextCopyRewritesFilesThatAnInterruptedCopyMayHaveCorrupted() async throws {
    try await scratch.shell("echo a >source/a")
    try await copy()
    try await scratch.shell("echo b >source/b")
    await #expect(throws: DeadlineExceeded.self) { try await copyBusy { _ in throw DeadlineExceeded() } }
    // Simulate what a power cut may leave of writes that had not reached the disk.
    try await scratch.shell("cd volumes/v.copy/data; echo x >a; : >b")
    try await copy()
    try await expectEqual()
  }

  @Test(arguments: [": >index", "truncate -s -3 index", "head -c 88 /dev/urandom >index", "rm -r data"])
  func aDamagedCopyOrIndexIsRepairedByTheNextCopy(_ damage: String) async throws {
    try await scratch.shell("echo a >source/a")
    try await copy()
    try await scratch.shell("echo b >source/a; cd volumes/v.copy; \(damage)")
    try await copy()
    try await expectEqual()
  }

  @Test func aCopyThatDoesNotFitIsRefusedBeforeItStarts() async throws {
    try await scratch.useSmallDisk()
    try await scratch.shell("head -c 2M /dev/urandom >source/a")
    let error = await #expect(throws: WarrenError.self) { try await copy() }
    #expect(error?.code == .resourceExhausted && error?.message.contains("it needs 2MiB") == true)
    #expect(try await scratch.shell("ls volumes") == "")
  }

  @Test func aCopyThatOutgrowsTheDiskIsRemoved() async throws {
    try await scratch.useSmallDisk()
    let error = await #expect(throws: WarrenError.self) {
      try await copyBusy { [scratch] work in
        try await scratch.shell("head -c 2M /dev/urandom >source/a")
        try await work()
      }
    }
    #expect(error?.code == .resourceExhausted)
    #expect(try await scratch.shell("ls volumes") == "")
  }

  @Test func aCopyRefusesASymlinkThatEscapesAMountedPath() async throws {
    try await scratch.shell("mkdir outside source/d; ln -s ../outside source/out; ln -s d source/in; ln -s source own")
    try PathNotes(directories: scratch.directories).update("other") { _ in
      var note = StoredRecord(name: "other")
      note.path = "\(scratch.base)/own"
      return note
    }
    #expect(try await locate("own/in").path.hasSuffix("/source/d"))
    let error = await #expect(throws: WarrenError.self) { try await locate("own/out") }
    #expect(error?.message.contains("leads out of") == true)
  }

  @Test func aCopyFailsIfItsSourceDirectoryIsReplacedByASymlinkMidway() async throws {
    await #expect(throws: WarrenError.self) {
      try await copyBusy { [scratch] work in
        try await scratch.shell("mkdir outside; touch outside/private; rmdir source; ln -s outside source")
        try await work()
      }
    }
    #expect(try await scratch.shell("ls volumes/v.copy/data") == "")
  }

  @Test(arguments: [("missing", "may not be mounted"), (".", "own volumes"), ("source", "directories deep")])
  func copyingFailsIfThePathIsMissingOrTooDeepOrWouldContainTheCopy(_ path: String, _ reason: String) async throws {
    try await scratch.shell("mkdir -p source/\(String(repeating: "d/", count: 210))")
    let error = await #expect(throws: WarrenError.self) { try await copy(path) }
    #expect(error?.message.contains(reason) == true)
  }

  @Test func aCopyFailsIfAFileSystemBelowTheSourceWasUnmountedSinceTheLastCopy() async throws {
    try await scratch.shell("mkdir source/disk; mount -t tmpfs tmpfs source/disk; echo a >source/disk/a")
    do {
      defer { umount2("\(scratch.base)/source/disk", Int32(MNT_DETACH)) }
      try await copy()
    }
    #expect(try await scratch.shell("cat volumes/v.copy/data/disk/a") == "a\n")
    for _ in 0..<2 {
      let error = await #expect(throws: WarrenError.self) { try await copy() }
      #expect(error?.code == .dataLoss)
    }
    try await scratch.shell("rmdir source/disk")
    try await copy()
    try await expectEqual()
  }

  @Test func cleanupKeepsCopiesThatAreInUseOrStillWanted() async throws {
    try await scratch.shell("mkdir -p volumes/kept.copy volumes/old.copy volumes/kept.dump volumes/old/data")
    try await store.withCopy(of: ["v": try await locate()], freeze: { try await $0() }) { _ in
      try await store.removeIdle { $0 == "kept" }
    }
    #expect(try await scratch.shell("ls volumes") == "kept.copy\nold\nv.copy\n")
  }

  @Test func aFailedOrOversizedDatabaseDumpIsDiscarded() async throws {
    try await scratch.useSmallDisk()
    func dump(_ script: String) async throws -> String {
      try await store.withDump(of: "v", name: "v", from: scratch.output(of: script)) {
        try await scratch.shell("cat \($0)")
      }
    }
    #expect(try await dump("echo rows") == "rows\n")
    await #expect(throws: WarrenError.self) { try await dump("echo half; false") }
    let error = await #expect(throws: WarrenError.self) { try await dump("head -c 2M /dev/zero") }
    #expect(error?.code == .resourceExhausted)
    #expect(try await scratch.shell("ls volumes") == "")
  }
}
