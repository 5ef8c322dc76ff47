import ClusterModel
import NIOConcurrencyHelpers
import TestKit
import Testing
import Worker

@testable import ManagerTestKit

/// Once a worker has met the managers of a recovered cluster, it refuses those from before the recovery.
@Suite struct FormerManagersTests {
  @Test func aWorkerRefusesAManagerWhoseStatePredatesTheLastClusterRecovery() async throws {
    try await SessionFixture.run { fixture in
      func become(_ founder: UInt64) async throws {
        try await fixture.store.update { transaction in
          var cluster = transaction.view.cluster ?? Cluster(id: "c")
          cluster.founder = founder
          try transaction.put(cluster)
        }
      }
      try await become(5)
      let session = try fixture.session()
      for try await _ in try await session.open(SessionFixture.node) { break }
      #expect(try await fixture.journal.founder() == 5)
      try await become(7)
      for try await _ in try await session.open(SessionFixture.node) { break }
      #expect(try await fixture.journal.founder() == 7)

      // The second session stands for a worker that has restarted.
      for session in [session, try fixture.session()] {
        for earlier in [UInt64(0), 5, 6] {
          try await become(earlier)
          let error = await #expect(throws: WarrenError.self) { try await session.open(SessionFixture.node) }
          #expect(error?.message.contains("recovered or restored without it") == true)
        }
      }
      try await become(7)
      for try await assignment in try await session.open(SessionFixture.node) {
        #expect(assignment == .complete([]))
        break
      }
      #expect(try await fixture.journal.founder() == 7)
    }
  }
}
