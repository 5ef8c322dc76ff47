import ClusterModel
import Manifests
import Testing

@testable import ManifestTestKit

@Suite struct ComposeScheduleTests {
  private func schedule(_ keys: String) throws -> JobSchedule? {
    try Documents().stack("services: {job: {image: app, x-warren: {\(keys)}}}").services[0].spec.schedule
  }

  @Test func scheduleKeysAreReadInAnyOrder() throws {
    let read = try #require(try schedule("job_timeout: 1m, time_zone: Europe/Berlin, schedule: '@daily'"))
    #expect(read.expression == "@daily" && read.timeZone == "Europe/Berlin" && read.timeout == .seconds(60))
  }

  /// If accepted, each of these mistakes would start the job at once, as a service.
  @Test(arguments: ["shedule: '@daily'", "schedule: ''", "schedule: '0 3'", "time_zone: UTC"])
  func anInvalidScheduleIsRefused(keys: String) {
    #expect(throws: DocumentError.self) { try schedule(keys) }
  }
}
