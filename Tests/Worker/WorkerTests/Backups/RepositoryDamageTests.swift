import ClusterModel
import Testing

@testable import Restic

/// The sample output comes from restic 0.14.0 and 0.19.1.
@Suite struct RepositoryDamageTests {
  private static let pack = String(repeating: "9a", count: 32)
  private let restic = Restic(BackupAccess(repository: "/mnt/access denied", password: "p"), .volumes)

  private func read(_ lines: String...) -> ResticMessages {
    var messages = ResticMessages(of: restic.repository, hiding: "p%40ss")
    for line in lines { messages.add(line) }
    return messages
  }

  @Test(arguments: [
    "Pack ID does not match, want \(pack), got 0567", "pack \(pack) contains 2 errors: [blob 51bc: decrypting blob]",
    "pack \(pack): unexpected file size: got 1000, expected 300212",
  ])
  func aCorruptPackIsIdentifiedInResticsOutput(line: String) {
    #expect(read(line).damage.corruptPacks == [Self.pack])
    #expect(read(line).error(status: 1, of: restic).cause is RepositoryDamage)
  }

  @Test func aMissingPackIsNotCountedAsCorrupt() {
    let damage = read("pack \(Self.pack): does not exist").damage
    #expect(damage.missingPacks == [Self.pack] && damage.corruptPacks.isEmpty)
  }

  @Test(arguments: [
    "error: load <snapshot/35e57f00ec>: invalid data returned",
    "ignoring error for /data/signature.png: ciphertext verification failed",
    "ignoring error for /data/no space left: wrong password: ciphertext verification failed",
    #"  tree 12: file "forbidden \" x509: " blob \#(pack) not found in index"#,
    "Load(<data/99da7c43f8>, 0, 0) failed: open /mnt/access denied/volumes/data/99/99da: no such file or directory",
  ])
  func repositoryDamageIsDetectedEvenIfAFileNameInResticsOutputResemblesAnotherError(line: String) {
    #expect(read(line).error(status: 1, of: restic).cause is RepositoryDamage)
  }

  @Test func aFileNameIsNotMistakenForRepositoryDamage() {
    let messages = read("ignoring error for /data/unknown blob: write /t/data/unknown blob: read-only file system")
    #expect(messages.error(status: 1, of: restic).code == .failedPrecondition)
  }

  @Test func aFileNameWithAColonIsParsedWholeFromRestoreErrors() {
    let messages = read(
      "ignoring error for /data/a: b: ciphertext verification failed",
      "ignoring error for /data/a: b: lchown /t/data/a: b: no such file or directory",
      "ignoring error for /data/c: decrypting blob <data/7a295496> from pack 31 failed: nonce is invalid")
    #expect(messages.unrestoredFiles == ["/data/a: b", "/data/c"])
  }

  @Test(arguments: [
    "Fatal: load <index/61996038f5>: invalid data returned", "Fatal: id 61996038 not found in repository",
  ])
  func indexDamageIsDistinguishedFromLostData(line: String) { #expect(read(line).damage.concernsIndex) }

  @Test func aDamagedRepositoryKeyIsReportedAsUnrepairable() {
    let error = read("Fatal: LoadRaw(<key/d549cb2427>): invalid data returned").error(status: 1, of: restic)
    #expect(error.code == .failedPrecondition && error.message.contains("no repair can heal"))
  }

  @Test func anIOErrorWhileResticReadsAPackFileCountsAsRepositoryDamage() {
    let messages = read(
      "Load(<data/99da7c43f8>, 9, 0) returned error, retrying after 5ms: read /b/data/99/99da: input/output error",
      "pack \(Self.pack) failed to download: input/output error")
    #expect(messages.error(status: 1, of: restic).code == .dataLoss)
    #expect(messages.damage.unreadablePacks == ["99da7c43f8"] && !messages.damage.affectsNoFile(besides: []))
  }

  @Test func aLostConnectionDoesNotCountAsRepositoryDamage() {
    let messages = read("Load(<data/99da7c43f8>): dial tcp: connection refused", "Fatal: repository contains errors")
    #expect(messages.error(status: 1, of: restic).code == .failedPrecondition)
  }

  @Test func aPasswordInARepositoryURLIsHiddenInErrors() {
    let error = read("Fatal: cannot open rest:http://me:p%40ss@host/").error(status: 1, of: restic)
    #expect(!error.description.contains("p%40ss"))
  }

  private static let retried = [
    "Load(<data/99da7c43f8>, 0, 0) returned error, retrying after 552ms: read tcp 10.0.0.2:443: connection reset by peer",
    "Load(<data/99da7c43f8>, 0, 0) returned error, retrying after 720ms: dial tcp 10.0.0.2:443: i/o timeout",
    "Load(<data/99da7c43f8>, 9, 0) returned error, retrying after 1.1s: StreamPack: ReadFull: unexpected EOF",
    "Stat(<key/99da7c43f8>) returned error, retrying after 430ms: The request signature we calculated does not match",
  ]

  @Test(
    arguments: retried,
    [
      "Pack ID does not match, want \(pack), got 0567", "pack \(pack): does not exist",
      "ignoring error for /data/a: ciphertext verification failed", "Fatal: wrong password or no key found",
      "Fatal: unable to save snapshot: write: no space left on device",
      "unable to create lock in backend: repository is already locked by PID 7",
      "Fatal: unable to open config file: Stat: The specified key does not exist.",
    ])
  func anErrorThatResticHasRetriedDoesNotChangeTheFailure(retry: String, failure: String) {
    let alone = read(failure).error(status: 1, of: restic)
    #expect(read(retry, failure).error(status: 1, of: restic).description == alone.description)
    #expect(read(failure, retry).error(status: 1, of: restic).description == alone.description)
  }

  @Test(arguments: [
    "pack \(pack) failed to download: Get: dial tcp 10.0.0.2:443: connection refused",
    "pack \(pack) failed to download: unexpected HTTP response (503): 503 Service Unavailable",
    "pack \(pack) contains 1 errors: [partial download error: read tcp 10.0.0.2:443: connection reset by peer]",
  ])
  func aFailedDownloadAloneIsNotDamage(line: String) {
    let messages = read(Self.retried[0], line, "Fatal: repository contains errors")
    #expect(!(messages.error(status: 1, of: restic).cause is RepositoryDamage))
    #expect(!messages.damage.hasProof)
  }

  @Test func aCorruptPackBesideAFailedDownloadIsProofButNoCompleteListOfTheDamage() {
    let messages = read(
      "Pack ID does not match, want \(Self.pack), got 0567",
      "pack 12 failed to download: dial tcp 10.0.0.2:443: connection refused")
    #expect(messages.damage.hasProof)
    #expect(messages.error(status: 1, of: restic).message.contains("cannot reach"))
  }

  @Test func aTimeoutNamesTheErrorThatResticWasRetrying() {
    #expect(read(Self.retried[1]).timeout(after: .seconds(40), of: restic).message.contains("i/o timeout"))
  }
}
