import Testing

@testable import Worker

@Suite struct PostgresRequestTests {
  private func query(_ text: String) -> PostgresRequest { PostgresRequest(type: "Q", body: Array(text.utf8) + [0]) }

  private func status(written: UInt8, flushed: UInt8 = 0, applied: UInt8 = 0) -> PostgresRequest {
    let positions: [UInt8] = [written, flushed, applied].flatMap { [UInt8](repeating: 0, count: 7) + [$0] }
    return PostgresRequest(type: "d", body: [UInt8(ascii: "r")] + positions + [UInt8](repeating: 0, count: 9))
  }

  @Test(arguments: [
    "IDENTIFY_SYSTEM", "TIMELINE_HISTORY 2", "START_REPLICATION 1/A000000 TIMELINE 1",
  ]) func aRequestForTheLogIsAdmitted(text: String) {
    #expect(query(text).onlyReadsLog)
  }

  @Test(arguments: [
    "BASE_BACKUP", "CREATE_REPLICATION_SLOT s PHYSICAL", "DROP_REPLICATION_SLOT s", "select 1", "SHOW ALL",
    "SHOW primary_conninfo", "START_REPLICATION SLOT s 0/0 TIMELINE 1", "START_REPLICATION SLOT s LOGICAL 0/0",
    "IDENTIFY_SYSTEM; BASE_BACKUP", "IDENTIFY_SYSTEM\nBASE_BACKUP", "IDENTIFY_SYSTEM\0BASE_BACKUP", "",
  ]) func anyOtherCommandIsRefused(text: String) {
    #expect(!query(text).onlyReadsLog)
  }

  @Test func aStatusUpdateHasTheFlushedAndTheReplayedPosition() {
    let update = status(written: 9, flushed: 8, applied: 7)
    #expect(update.onlyReadsLog && update.positions?.flushed == 8 && update.positions?.replayed == 7)
  }

  @Test func feedbackThatHoldsBackVacuumAndOtherMessagesAreRefused() {
    #expect(!PostgresRequest(type: "d", body: [UInt8(ascii: "h")] + [UInt8](repeating: 0, count: 24)).onlyReadsLog)
    for type in "PpFB" { #expect(!PostgresRequest(type: type, body: []).onlyReadsLog) }
  }

  @Test func aUsersNameCannotAddAParameterToTheStartupMessage() {
    let body = PostgresRequest.startup(user: "a\0replication\0database", as: "warren").body.dropFirst(4)
    let words = body.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
    #expect(words == ["user", "a", "application_name", "warren", "replication", "true"])
  }
}
