import ClusterModel
import GRPCCore
import SwiftProtobuf
import Testing
import WarrenAPI
import WarrenProto

@testable import ManagerTestKit

/// Concurrent calls whose messages exceed a stream's write watermark, which keeps their connection unwritable.
@Suite(.timeLimit(.minutes(10))) struct ConcurrentCallTests {
  private static var options: CallOptions {
    var options = CallOptions.defaults
    options.timeout = .seconds(120)
    return options
  }

  private static func creation(of name: String) -> Warren_V1_CreateServiceRequest {
    var spec = APIFixture.spec(name, replicas: 0)
    spec.task.container.args = [String(repeating: "x", count: 30_000)]
    var request = Warren_V1_CreateServiceRequest()
    request.spec = spec.wire
    return request
  }

  private static func concurrently(_ body: @escaping @Sendable (Int) async throws -> Void) async throws {
    try await withThrowingDiscardingTaskGroup { group in
      for number in 0..<90 { group.addTask { try await body(number) } }
    }
  }

  @Test func largeAnswersToConcurrentCallsAllArrive() async throws {
    try await APIFixture.run { fixture in
      let stub = fixture.client.stub
      for name in ["a", "b", "c"] { _ = try await stub.createService(Self.creation(of: name)) }
      try await Self.concurrently { _ in
        for _ in 0..<3 {
          let answer = try await stub.listServices(Warren_V1_ListServicesRequest(), options: Self.options)
          #expect(answer.services.count == 3)
        }
      }
    }
  }

  @Test func largeConcurrentRequestsAllArrive() async throws {
    try await APIFixture.run { fixture in
      try await Self.concurrently { number in
        let answer = try await fixture.client.stub.createService(Self.creation(of: "s\(number)"), options: Self.options)
        #expect(answer.service.spec.name == "s\(number)")
      }
    }
  }
}
