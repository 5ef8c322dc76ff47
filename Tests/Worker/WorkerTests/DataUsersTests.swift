import Testing

@testable import Worker

@Suite struct DataUsersTests {
  private var users = DataUsers()

  init() {
    _ = users.add(.init(service: "db", written: ["/srv/db"]), as: "db")
    _ = users.add(.init(service: "db", isRun: true, written: ["/srv/db"]), as: "run")
    _ = users.add(.init(service: "files", written: ["/srv"]), as: "above")
    _ = users.add(.init(service: "wal", written: ["/srv/db/wal"]), as: "below")
    _ = users.add(.init(service: "admin", written: ["/srv/db2"], read: ["/srv/db"]), as: "admin")
  }

  @Test func theNodeDetectsContainersThatWriteInsideADirectoryOrMountASymlinkLeadingOutOfIt() {
    var users = DataUsers()
    _ = users.add(.init(service: "monitor", written: ["/"]), as: "m")
    #expect(!users.hasWriter(within: ["/mnt/x"]))
    _ = users.add(.init(service: "db", written: ["/mnt/x/db"], links: ["/srv/data/db": "/mnt/x/db"]), as: "d")
    #expect(users.hasWriter(within: ["/mnt/x"]))
    #expect(users.escapingMount(below: "/srv/data", real: "/srv/data") == "/srv/data/db")
    #expect(users.escapingMount(below: "/srv/data", real: "/mnt/x") == nil)
  }

  @Test func containersThatMountAParentOrChildPathCountAsWriters() {
    #expect(users.writers(of: ["/srv/db"]) == ["db", "run", "above", "below"])
  }

  @Test func aDatabaseDumpPreferablyRunsInAContainerThatWritesTheDataAndNeverInAOneOffRun() {
    #expect(users.dumpCandidates(for: "/srv/db", service: nil) == ["db", "admin"])
    #expect(users.dumpCandidates(for: "/srv/db", service: "admin") == ["admin"])
  }

  @Test mutating func whileDataIsFrozenANewContainerMustWaitIfItWritesTheDataButNotIfItOnlyReads() {
    let writer = DataUsers.User(service: "db", written: ["/srv/db"])
    let watch = users.beginWatch(of: ["/srv/db"], blockingWriters: true)
    var added = [users.add(writer, as: "new"), users.add(.init(service: "web", read: ["/srv/db"]), as: "web")]
    users.endWatch(watch)
    added.append(users.add(writer, as: "new"))
    #expect(added == [false, true, true])
  }

  @Test mutating func watchingAPathDetectsAWriterThatHasAlreadyExited() {
    let watch = users.beginWatch(of: ["/data"], blockingWriters: false)
    #expect(!users.sawWriter(during: watch))
    _ = users.add(.init(service: "job", written: ["/data"]), as: "job")
    users.remove("job")
    #expect(users.sawWriter(during: watch))
  }
}
