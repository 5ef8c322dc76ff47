import ClusterModel
import ClusterStore
import Consensus
import NIOConcurrencyHelpers
import Testing

@testable import Conditions
@testable import ManagerTestKit
@testable import NodeMembership

@Suite struct DiskConditionTests {
  private var site: AlertSite

  init() throws {
    site = try AlertSite()
    try site.deploy()
    try site.deploy("db")
    try site.change(node: "n1") { $0.memberID = 1 }
  }

  /// Reports that the disk has this state, or with nil that all disks have room.
  private mutating func report(
    _ state: DiskFault.State?, isOwn: Bool = false, writers: [String] = ["web"], fileSystem: String = "ext4",
    hasRunOut: Bool = true
  ) throws {
    var faults = NodeFaults()
    if let state {
      var disk = DiskFault(state, directory: isOwn ? "/var/lib/warren" : "/mnt/media")
      disk.isOwn = isOwn
      disk.fileSystem = fileSystem
      disk.services = writers
      disk.paths = ["/mnt/media/films"]
      disk.daysUntilFull = state == .filling ? 2 : 0
      if hasRunOut, [.low, .full].contains(state) { disk.ranOutAt = site.cluster.now }
      faults.disks = [disk]
      var trash = DiskItem(.trash, name: "old", id: "v1")
      trash.path = "/var/lib/warren/volumes/v1.trash"
      faults.largestItems = isOwn ? [trash] : []
      faults.isDiskLow = isOwn
      faults.isDiskFull = isOwn && state == .full
    }
    try site.cluster.update { try NodeReports.record(faults, of: "n1", in: &$0) }
  }

  /// Whether a disk's condition stands for a failure of Warren's own work with this error.
  private func explains(_ kind: String, _ error: String, nodes: [NodeID] = ["n1"]) -> Bool {
    var failure = Condition(kind, .critical, .init("backup", "nas"), since: .epoch, summary: "", nextStep: "")
    failure.detail = error
    failure.nodes = nodes
    let inputs = ConditionInputs(view: site.cluster.view, now: site.cluster.now, failingLoops: [failure])
    return Conditions.find(inputs).contains { $0.id == failure.id && $0.isExplained }
  }

  @Test(arguments: [true, false]) func aManagerShowsTheFaultsThatItCannotStore(isLogFull: Bool) {
    var overview = RaftOverview.alone
    overview.isDiskFull = isLogFull
    let reader = ConditionReader(store: ClusterStore(now: { .epoch })) { [overview] in overview }
    var faults = NodeFaults()
    faults.isDiskFull = true
    faults.largestItems = [DiskItem(.log, name: "web.1", id: "t")]
    reader.ownFaults.withLockedValue { $0 = ("n1", faults) }
    let summaries = reader.conditions(in: site.cluster.view).map(\.summary)
    #expect(summaries.contains { $0.contains("largest: the log of web.1") } == isLogFull, "\(summaries)")
  }

  @Test(arguments: [(2 << 30, "warren volume delete --now"), (1 << 20, "du -ah /srv/films")] as [(Int64, String)])
  mutating func adviceDiscardsSomethingLargeBeforeItTurnsToAMediaLibrary(trashBytes: Int64, advice: String) throws {
    var faults = NodeFaults()
    faults.isDiskLow = true
    faults.largestItems = [DiskItem(.path, name: "/srv/films", id: "p"), DiskItem(.trash, name: "old", id: "v1")]
    faults.largestItems[0].bytes = 1 << 40
    faults.largestItems[1].bytes = trashBytes
    try site.cluster.update { try NodeReports.record(faults, of: "n1", in: &$0) }
    let conditions = Conditions.find(ConditionInputs(view: site.cluster.view, now: site.cluster.now))
    #expect(conditions.first { $0.kind == "disk-low" }?.nextStep.contains(advice) == true)
  }

  @Test mutating func aServiceDiskIsOneIncidentFromTheForecastUntilItHasRoom() throws {
    for state in [DiskFault.State.filling, .low, .full, nil] {
      try report(state)
      try site.pass(70)
    }
    #expect(site.messages == ["+disk-filling", "+disk-low", "-disk-low"])
    #expect(
      site.received.prefix(2).map(\.condition.summary) == [
        "node n1 will have a full disk within 2 days at its steady rate: /mnt/media, written by web",
        "node n1 has a full disk: /mnt/media, written by web",
      ])
    #expect(site.received.allSatisfy { $0.condition.services == ["web"] })
  }

  @Test mutating func aDiskThatDoesNotAnswerIsNotHealthy() throws {
    try report(.silent)
    #expect(site.kinds == ["disk-silent"])
  }

  @Test(arguments: [false, true])
  mutating func aFullDiskAndTheCrashesThatItCausesSendOneAlert(isOwn: Bool) throws {
    try report(.full, isOwn: isOwn)
    try site.crash(times: 30)
    #expect(site.kinds == ["disk-low"])
    #expect(site.conditions.first?.summary.hasSuffix("; as a result: service web (crash-loop)") == true)
    try report(nil)
    try site.pass(200)
    #expect(site.messages == ["+disk-low", "-disk-low"])
  }

  @Test mutating func aServiceThatStillCrashesOnceThereIsRoomIsReported() throws {
    try report(.full)
    try site.crash(times: 15)
    try report(nil)
    try site.crash(times: 15)
    #expect(site.kinds == ["crash-loop"] && site.messages.contains("+crash-loop"))
  }

  @Test mutating func aNearlyFullDiskBecomesCriticalWithWhatItCauses() throws {
    try report(.low)
    #expect(site.conditions.map(\.severity) == [.warning])
    try site.crash(times: 3)
    #expect(site.kinds == ["disk-low"] && site.conditions.map(\.severity) == [.critical])
  }

  @Test mutating func aCrashLoopOfAServiceThatDoesNotWriteToTheDiskIsListed() throws {
    try report(.full, writers: ["db"])
    try site.crash(times: 3)
    #expect(site.kinds == ["disk-low", "crash-loop"])
  }

  @Test mutating func aCrashLoopBesideADiskWithGigabytesFreeIsListed() throws {
    try report(.low, hasRunOut: false)
    try site.crash(times: 3)
    #expect(site.kinds == ["crash-loop", "disk-low"])
  }

  @Test mutating func aCrashLoopThatBeganBeforeTheDiskWasFullIsListed() throws {
    try site.crash(times: 15)
    try report(.full, isOwn: true)
    #expect(site.kinds == ["disk-low", "crash-loop"])
  }

  @Test mutating func aDaemonRestartKeepsTheTimeAtWhichTheDiskRanOut() throws {
    try report(.full)
    try site.crash(times: 15)
    try report(.full)
    #expect(site.kinds == ["disk-low"])
  }

  @Test mutating func aServiceDiskExplainsNeitherALackOfMemoryNorAFailedStart() throws {
    try report(.full)
    try site.crash(times: 3, code: 137, cause: .outOfMemory)
    #expect(site.kinds == ["disk-low", "out-of-memory"])
    try site.crash(times: 3, code: -1, cause: .couldNotStart)
    #expect(site.kinds == ["disk-low", "cannot-start"])
    try report(.full, isOwn: true)
    #expect(site.kinds == ["disk-low"])
  }

  @Test mutating func anAlertThatWasSentBeforeTheDiskWasReportedGetsNoFalseRecovery() throws {
    site.outbox = AlertOutbox(
      {
        var receiver = site.outbox.receiver
        receiver.after = .zero
        return receiver
      }())
    try site.crash(times: 3)
    try report(.full)
    try site.crash(times: 20)
    #expect(site.kinds == ["disk-low"] && site.messages.allSatisfy { $0.hasPrefix("+") })
  }

  @Test mutating func failedWorkIsExplainedOnlyIfItsErrorNamesALackOfSpace() throws {
    try report(.full, isOwn: true)
    #expect(explains("backup-failed", "no room for a copy of data"))
    #expect(explains("standby-failing", "the receiving disk is full", nodes: ["n2", "n1"]))
    #expect(explains("loop-failing", "the disk that holds /var/lib/warren/raft is full", nodes: []))
    #expect(!explains("backup-failed", "wrong password"))
    #expect(!explains("backup-failed", "no room for a copy of data", nodes: ["n2"]))
    #expect(!explains("backup-damaged", "no space left"))
    try report(.full)
    #expect(explains("backup-failed", "a disk is full while using /mnt/media/backups"))
    #expect(!explains("backup-failed", "a disk is full while using sftp:nas:/backups"))
  }

  @Test(arguments: ["btrfs", "zfs", "ext4"], [false, true])
  mutating func theAdviceForACopyOnWriteFileSystemNamesItsSnapshots(fileSystem: String, isOwn: Bool) throws {
    try report(.full, isOwn: isOwn, fileSystem: fileSystem)
    let advice = try #require(site.conditions.first?.nextStep)
    #expect(advice.contains("snapshot has it ('\(fileSystem) ") == (fileSystem != "ext4"))
    #expect(
      advice.contains("FILE' ('du -ah /var/lib/warren/volumes/v1.trash' lists some); then to delete")
        == (isOwn && fileSystem != "ext4"))
  }
}
