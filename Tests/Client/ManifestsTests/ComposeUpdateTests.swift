import ClusterModel
import Testing

@testable import ManifestTestKit
@testable import Manifests

@Suite struct ComposeUpdateTests {
  @Test func aServicesUpdatePolicyOverridesTheStacksPolicy() throws {
    let file = """
      x-warren: {update: notify}
      services:
        a: {image: a}
        b: {image: b, x-warren: {update: false}}
        c: {image: c, x-warren: {update: {schedule: '@daily', min_age: 2h, rehearse: false}}}
      """
    var own = ImageUpdatePolicy(schedule: JobSchedule("@daily"))
    own.minAge = .seconds(7200)
    own.rehearses = false
    #expect(try Documents().stack(file).services.map(\.spec.imageUpdates) == [ImageUpdatePolicy(), nil, own])
  }

  @Test(arguments: ["true", "notfy", "{min_age: 1d}", "{schedule: '@daily', age: 1d}", "[notify]", "''"])
  func anInvalidUpdatePolicyIsRefused(value: String) {
    #expect(throws: (any Error).self) {
      try Documents().stack("services: {a: {image: a, x-warren: {update: \(value)}}}")
    }
  }
}
