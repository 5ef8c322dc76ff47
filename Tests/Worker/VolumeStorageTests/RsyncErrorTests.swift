import ClusterModel
import Testing

@testable import VolumeStorage

/// The sample output has the wording of rsync 3.2.7.
@Suite struct RsyncErrorTests {
  private let vanished = (1...5).map { "file has vanished: \"/volume/data/tmp\($0)\"\n" }.joined()
  private let shrunk = "rsync: [sender] read errors mapping \"/volume/data/log\": No data available (61)\n"
  private let summary = "rsync error: some files/attrs were not transferred (see previous errors) (code 23)\n"

  @Test func deletedFilesDoNotHideAFullDisk() {
    let errors = vanished + "rsync: [receiver] write failed on \"/volume/data/db\": No space left on device (28)\n"
    #expect(Rsync.failure(11, faults: Rsync.faults(in: errors), name: "db").code == .resourceExhausted)
  }

  @Test func aFileThatShrankIsHarmlessBesideDeletedFiles() {
    #expect(Rsync.hasOnlyShrunkFiles(Rsync.faults(in: vanished + shrunk + summary)))
  }

  @Test func aFileThatShrankDoesNotHideOneThatCannotBeRead() {
    let unreadable = "rsync: [sender] read errors mapping \"/volume/data/db\": Input/output error (5)\n"
    let faults = Rsync.faults(in: shrunk + shrunk + shrunk + unreadable + summary)
    #expect(!Rsync.hasOnlyShrunkFiles(faults))
    #expect(Rsync.failure(23, faults: faults, name: "db").message.contains("Input/output error"))
  }
}
