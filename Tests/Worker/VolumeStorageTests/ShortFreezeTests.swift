import ClusterModel
import Foundation
import Synchronization
import Testing

@testable import VolumeStorage

/// The original is the directory `source`, in which only `busy/log` never settles.
@Suite struct ShortFreezeTests {
  private static let describe = "find . -printf '%p %y %m %n %T@ %l\\n' -type f -exec cksum {} \\; | sort"
  private static let changes = [
    "touch -r cold/deep/a ../time; echo x >cold/deep/a; touch -r ../time cold/deep/a", "echo x >busy/quiet",
    "rm cold/deep/a", "echo new >cold/deep/new", "chmod 700 cold", "ln cold/deep/a busy/second",
    "mv cold/deep/a busy/moved", "ln -sfn b cold/link",
  ]

  private let scratch: Scratch
  private let store: CopyStore

  init() async throws {
    scratch = try Scratch()
    store = CopyStore(directories: scratch.directories, settleTime: .milliseconds(50), leastSkippedEntries: 1)
    try await scratch.shell(
      """
      mkdir -p source/busy source/cold/deep; cd source; echo a >cold/deep/a; ln -s a cold/link
      echo 1 >busy/log; echo q >busy/quiet; sleep 0.1
      """)
  }

  /// Makes a copy, and expects it to equal the original as of the last freeze.
  /// - Parameters:
  ///   - before: runs just before the first freeze.
  ///   - after: runs just after that freeze.
  /// - Returns: the number of freezes.
  private func copy(before: String = ":", after: String = ":") async throws -> Int {
    let moments = Mutex<[String]>([])
    let original = try await store.locate("v", name: "v", hostPath: "\(scratch.base)/source")
    // An asynchronous write may be under way in a file that is open for direct writes, so its stamp is never trusted.
    let log = open("\(scratch.base)/source/busy/log", O_WRONLY | O_CLOEXEC | EntryDigester.direct)
    try #require(log >= 0)
    defer { close(log) }
    try await store.withCopy(of: ["v": original]) { [scratch] work in
      let isFirst = moments.withLock { $0.isEmpty }
      if isFirst { try await scratch.shell("cd source; echo 2 >>busy/log; \(before)") }
      let moment = try await scratch.shell("cd source; \(Self.describe)")
      moments.withLock { $0.append(moment) }
      try await work()
      if isFirst { try await scratch.shell("cd source; echo 3 >>busy/log; \(after)") }
    } _: { _ in
    }
    let copied = try await scratch.shell("cd volumes/v.copy/data; \(Self.describe)")
    #expect(copied == moments.withLock { $0.last })
    return moments.withLock { $0.count }
  }

  @Test(arguments: [":", "echo new >busy/new", "rm busy/quiet", "mv cold moved", "rm -r cold"])
  func aCopyFreezesTheContainerOnlyOnceIfOnlyRecentlyActiveDirectoriesChange(_ change: String) async throws {
    #expect(try await copy(before: change) == 1)
  }

  @Test(arguments: changes) func aChangeToAnIdleFileBeforeTheFreezeForcesASecondFreeze(_ change: String) async throws {
    #expect(try await copy(before: change) == 2)
  }

  /// A change after the thaw may hide one from before the freeze, which the copy would lack.
  @Test(arguments: changes + ["mv busy other", "rm -r cold; touch cold"])
  func aChangeToAnIdleFileJustAfterTheContainerIsThawedForcesASecondFreeze(_ change: String) async throws {
    #expect(try await copy(after: change) == 2)
  }

  @Test func hardLinkedFilesAreAlwaysCheckedWhileTheContainerIsFrozen() async throws {
    try await scratch.shell("ln source/cold/deep/a source/cold/second; sleep 0.1")
    #expect(try await copy(before: "echo x >cold/second") == 1)
  }

  @Test func aFileThatChangedSinceTheLastCopyIsCheckedWhileTheContainerIsFrozen() async throws {
    _ = try await copy()
    try await scratch.shell("echo x >source/cold/deep/a; sleep 0.1")
    #expect(try await copy(before: "echo y >cold/deep/a") == 1)
  }
}
