import ClusterModel
import Testing

@testable import ClusterStore
@testable import Manager

/// A mount that names the same volume or path as before gets the data that it had.
@Suite struct SameDataTests {
  let cluster: DataCluster

  init() throws { cluster = try DataCluster() }

  @Test func anAnonymousVolumeThatIsNoLongerMountedIsLeftBehind() throws {
    try cluster.up(DataFile(DataService("db", .anonymous)))
    let findings = try cluster.up(DataFile(DataService("db", .volume("data"))))
    #expect(findings.text(.dataLeftBehind).contains("it was /anonymous of shop_db"))
    #expect(!findings.text(.dataKept).contains("/anonymous"))
  }
}
