import ClusterModel
import ClusterStore
import Foundation
import Testing

/// Snapshot formats that no release has written. Those of releases are in test/compatibility.
struct SnapshotFormatTests {
  /// A snapshot of a running cluster, without its nodes, tokens, requests and certificate authority.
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

  /// A snapshot of a running cluster, with only the objects that this format extends, and without their PEM texts.
  private static let format11 = """
    CAsQLxqsAQoUbTc2ZnBmMWZ3anpkcTMxMG5rM3gSHQglEgwIgITF2QYQi6nemAMaCwilhMXZBhDeubYUKAJYCmIMMTAuNzIuMC4wLzEz4ghfChFh
    ZG1pbkBleGFtcGxlLmNvbRIdaHR0cHM6Ly8xMC4yNTAuMC4xMzoxNDAwMC9kaXIiDHRyYWVmaWs6djMuN4IKHAoLMTAuMjUwLjAuNTASDTEwLjI1
    MC4wLjAvMjToCAEqoQEKFHg5eXFydGp2Z2huamFxM2J3MDhmEh4IEBIMCJKExdkGEKLIt68CGgwIkoTF2QYQosi3rwIaWQoDd2ViGgIIASoqCg8K
    CHdlYjpkZW1vigECCAEiBggBEgIIASoNCgtub2RlLmlkPT1oMTABMgwIASoGEIDKte4BMAHiCBMKD2FwcC5leGFtcGxlLmNvbRBQIAFiDDEwLjc5
    LjE3LjIzOEqIAQoUa2UwZ3MxNndjOHJmeGFmMmRmMzUSHQgvEgwIroTF2QYQxIqahwEaCwivhMXZBhCn9cg7GgRkYXRhKgVsb2NhbDoCaDFCFGtl
    MGdzMTZ3YzhyZnhhZjJkZjM1SAFgAYoBBAoCZGKSAQwIroTF2QYQv6+hmQKiBg8SAggeGAEiAwiEByoCCAXCAcYBChQ0NmRuM3hyYmRuaHB4MmN0
    NWt2ORIcCC8SCwivhMXZBhCn9cg7GgsIr4TF2QYQp/XIOxosChRrZTBnczE2d2M4cmZ4YWYyZGYzNRIUa2UwZ3MxNndjOHJmeGFmMmRmMzUiDxIC
    CB4YASIDCIQHKgIIBSoCaDEyAmgyOAFAAUpFAXqEqyWBSbzadR2UMlrvlr1uhXQl378okhwnryo9ajbrLl///hHvLTyScpGkvpnlpbXFmu6N0MeU
    lC/H5svDmL9di7yAygHWAwoUbWpzNnJycDY5eDZzbmhhc3BlMTESHAgjEgsIk4TF2QYQqsydEhoLCKGExdkGEIHf4nMaD2FwcC5leGFtcGxlLmNv
    bSABMowDEogCAXqEqyWBSbza1hRoDSE5cp9ZlmlCIsRyVgI/YkZCd/I8lugimeIzjg0TPMeyrxOO/eKDQd4fxRiKWTXHrBQQNOtwLditQq7s+kog
    rG7GyAcDWMcCJT2AKkydIEpvBIqHXAxZQWD0xib1X11DfuNKjnpiC0rfQ+J4Epo27hjHbasBrH4cV1v2j+7f+WN9ae9tbYDEsUjvtVcQcZbqDmiE
    qEUEV5RtbAXA/5bGqibpzOeiAgnfBwxX3daBF2BgK/0LayJB1dV2J7RxRZisVy6VyOqHgieWhJvh+U0rWf/1ArmQBj2JSlrQufDGimt1DilfbaBF
    bMfNEGb+1vMCXlMCpM3GrRSuLSWhGg9hcHAuZXhhbXBsZS5jb20iBgighMXZBioGCJ/Sn90GMiBDTj1QZWJibGUgSW50ZXJtZWRpYXRlIENBIDdm
    NDBmNzoQNWI1MGQwYTBhZWQ2N2IwNUIdaHR0cHM6Ly8xMC4yNTAuMC4xMzoxNDAwMC9kaXJKCwihhMXZBhDglbhz0gHXAgoHYWNjb3VudBIcCCMS
    CwiThMXZBhCqzJ0SGgsIoYTF2QYQgd/icxoRYWRtaW5AZXhhbXBsZS5jb20ipwEBeoSrJYFJvNqZBoRNg1WmYdA9dQ30CrgxpiGr+ipHxyvOWtWy
    Qh0OnfMJPoFOVoUkcq51Y95Y2cZRSQoy+aefsJxYWmhmFkolpD0uOHHlq9ffmOWFrGipYFS/Nfh5oLEq7UNHm6T/CSb0qqXbcmiDpu9oGoHRYkgd
    C0fbDMaqmkCSJdP11ZzY3bHlfG0si5mRxCDcHOIrIedL52dMbeEB4bu2RfN4nyordzd4TVNWemwwY0lfMFNFeklFcE41UWl0QllvdUsxLVdxUHZK
    MERtcjFkbzJECg9hcHAuZXhhbXBsZS5jb20SHWh0dHBzOi8vMTAuMjUwLjAuMTM6MTQwMDAvZGlyGgsIm4TF2QYQ/sX7ISIFCP/N2gM=
    """

  @Test func aVersion11SnapshotDecodesAndReencodesToTheSameBytes() throws {
    let bytes = Array(try #require(Data(base64Encoded: Self.format11, options: .ignoreUnknownCharacters)))
    let view = try StoreView(snapshot: bytes, index: 47)
    #expect(view.cluster?.ingress?.address?.ip.description == "10.250.0.50")
    #expect(view.service(named: "web")?.spec.https == [HTTPSName(host: "app.example.com", port: 80)])
    #expect(view.volume(named: "data")?.standby?.interval == .seconds(30))
    #expect(view.standbyGroups.first?.standbyNode == "h2")
    #expect(view.certificates.first?.issued?.names == ["app.example.com"])
    #expect(view.acmeAccounts.first?.orders.count == 1)
    #expect(try view.encodeSnapshot() == bytes)
  }

  @Test func aVersion10SnapshotDecodesAndReencodesToTheSameBytes() throws {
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
