import ClusterModel
import Foundation
import Testing
import WarrenProto

@testable import Dashboard

@Suite struct BackupEventTests {
  private struct Shown: Decodable, Equatable {
    let text: String
    let succeeded: Bool
  }

  private func shown(saving subjects: [String]) throws -> Shown {
    var event = BackupEvent()
    for subject in subjects + [BackupRecord.state] {
      event.add(.with { $0.result.subject = subject })
    }
    event.finish()
    return try JSONDecoder().decode(Shown.self, from: JSONEncoder().encode(event))
  }

  @Test func theClustersStateDoesNotCountAsAStacksData() throws {
    #expect(try shown(saving: []) == Shown(text: "no data of this stack was saved", succeeded: true))
    #expect(try shown(saving: ["rows"]) == Shown(text: "1 of 1 backups were saved", succeeded: true))
  }
}
