import ClusterModel
import ClusterStore
import Foundation
import Testing

/// Formats that no release has written yet. Those of releases are in test/compatibility.
struct SnapshotFormatTests {
  /// From a running cluster, without its nodes, tokens, requests and authority.
  private static let format10 = """
    CAoQDBpkChQzMHNyZ3lldnFjaDg2dGdndjN3eBIdCAkSCwi8tcPZBhDUhsEjGgwIx7XD2QYQw/y1lwIoAVgJYgwxMC43Mi4wLjAvMTPCAhoKCgoE
    bm9kZRICaDESDAjX0cPZBhDz6o2XAiqnAQoUOTJlc3lmcXRuM2RoMzQwemV2OWQSHggLEgwIyLXD2QYQh5HmuQEaDAjItcPZBhDgs9LDARo5CgZy
    ZXBvcnQaAggBKh0KDwoId2ViOmRlbW+KAQIICiIGCAESAggBKgAwAVoMCgowIDAgMjkgMiAqIAFiDDEwLjc5LjI5LjEwOZIBIwoGCIDRl+sGEgsw
    IDAgMjkgMiAqIBoMCMi1w9kGELja5MIBigGNAQoaZG9ja2VyLmlvL2xpYnJhcnkvd2ViOmRlbW8SHggGEgwIvbXD2QYQu4ySywMaDAi9tcPZBhC7
    jJLLAxpHc2hhMjU2OjM4MjUyYjk4MDE3YTA5M2Y2YzA0YWM4OWJkNjM3NTNlZmMzMTE3MWQ0NmNhM2ViNmM4MzZhNDE3NjJjMGQxMzAg1oU/KgJo
    MZIBlgEKFHNuZzJlMDJlcXh6bjBtYzB4cGs0EhwICBILCMe1w9kGEIuCrWYaCwjHtcPZBhCLgq1mGgR0ZWFtIAIqAgg8OjwBrEmKjlCBIz+0TgJ3
    rE7X9o54pvAnU/v4FR1FOE34ak3sQBKkdzIYpEI1OLhJP5XaileReDGTFgJDYDRCFmh0dHA6Ly8xMjcuMC4wLjE6OS8qKiqqAYcCChRneTZxcGpi
    OGdlajd4aGFoa3Y0NxIeCAcSDAjGtcPZBhCc3tmPAxoMCMa1w9kGEJze2Y8DGgduaWdodGx5IgsvbW50L2JhY2t1cCoMCgowIDAgMjkgMiAqMgg3
    ZCw0dyw2bUICCAVKnAEBrEmKjlCBIz/YUjowF0mS0ONFKLGZHEn0Bgcgmv0/eRStLW78IdG4S55n78OoWn6firMWxfgLLpeHCynpZK63vYNcOXxj
    Rfnqq3eNnp/7Jy1kGveR/gLtzgTMgf3QBj+LkHg4qqTeS27P3sybiTLJDnqRHeDdUFrAGwJO3V+eyRuE3Z4hJad2M0F20Ep0PbTsAefhaNyMq59l
    iZOyAT8KHggHEgwIxrXD2QYQnN7ZjwMaDAjGtcPZBhCc3tmPAxIUZ3k2cXBqYjhnZWo3eGhhaGt2NDcaBWNoZWNrYgCyAagBCh4IDBIMCMa1w9kG
    EJze2Y8DGgwIy7XD2QYQ8//mxwESFGd5NnFwamI4Z2VqN3hoYWhrdjQ3Gg1jbHVzdGVyIHN0YXRlIgwIyLXD2QYQy5/mpQNKDAjItcPZBhDLn+al
    A1JANTRiOWQ4ZjI1NTU3MDc0MzU0ZDMyNmQxNmE1Njk4NWMxNGZkZWY1YzI0YTcyN2I4OGM4OGIyODA4ODA5NGRiMVi6E2IAsgFBCh4IBxIMCMa1
    w9kGEJze2Y8DGgwIxrXD2QYQnN7ZjwMSFGd5NnFwamI4Z2VqN3hoYWhrdjQ3GgdwcnVuaW5nYgA=
    """

  @Test func format10OpensWhole() throws {
    let bytes = Array(try #require(Data(base64Encoded: Self.format10, options: .ignoreUnknownCharacters)))
    let view = try StoreView(snapshot: bytes, index: 12)
    #expect(view.cluster?.silences.map(\.subject.name) == ["h1"])
    #expect(view.alertReceivers.map(\.format) == [.ntfy])
    #expect(view.backupDestinations.map(\.repository) == ["/mnt/backup"])
    #expect(view.backupRecords.filter { $0.succeededAt != nil }.map(\.subject) == [BackupRecord.state])
    #expect(view.images.map(\.id.rawValue) == ["docker.io/library/web:demo"])
    #expect(view.service(named: "report")?.spec.schedule?.expression == "0 0 29 2 *")
    #expect(try view.encodeSnapshot() == bytes)
  }
}
