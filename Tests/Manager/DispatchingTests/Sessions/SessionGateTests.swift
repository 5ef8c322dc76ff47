import ClusterModel
import SwiftProtobuf
import TestKit
import Testing
import WarrenAPI
import WarrenProto

@testable import Dispatching

@Suite struct SessionGateTests {
  private static let heartbeat = Warren_V1_WorkerMessage.with { $0.heartbeat = .init() }

  @Test func aWorkerSessionEndsAfterTooManyTimerTicksWithoutAMessage() throws {
    var gate = SessionGate(peer: "n1", timing: SessionTiming())
    _ = try gate.take(openMessage())
    for _ in 0..<11 { try gate.tick() }
    #expect(gate.silence == .seconds(5))
    _ = try gate.take(Self.heartbeat)
    #expect(gate.silence == .zero)
    for _ in 0..<11 { try gate.tick() }
    #expect(throws: WarrenError.self) { try gate.tick() }
    #expect(gate.silence == .milliseconds(5500))
  }

  @Test func dataKeepsASessionAliveButPingsDoNot() throws {
    var gate = SessionGate(peer: "n1", timing: SessionTiming())
    _ = try gate.take(openMessage())
    for tick in 1...100 { try gate.tick(receivedBytes: tick * 1400) }
    #expect(gate.silence == .zero)
    // These heartbeats were queued behind the data.
    for _ in 0..<25 { _ = try gate.take(Self.heartbeat) }
    for tick in 1...11 { try gate.tick(receivedBytes: 140_000 + tick * 39) }
    #expect(throws: WarrenError.self) { try gate.tick(receivedBytes: 140_468) }
  }

  @Test func aShorterGracePeriodShortensTheHeartbeatInterval() {
    #expect(SessionTiming(downAfter: .seconds(10)).workerInterval == .seconds(2))
    #expect(SessionTiming(downAfter: .seconds(4)).workerInterval == .seconds(1))
  }

  @Test func aWorkerSessionLimitsTheNumberOfOutstandingRequests() throws {
    var gate = SessionGate(peer: "n1", timing: SessionTiming())
    #expect(throws: WarrenError.self) { _ = try gate.take(.with { $0.report.number = 1 }) }
    _ = try gate.take(openMessage())
    for number in 1...100 {
      _ = try gate.take(.with { $0.report.number = UInt64(number) })
      gate.answered()
    }
    for number in 1...SessionGate.mostRequests { _ = try gate.take(.with { $0.report.number = UInt64(number) }) }
    let error = #expect(throws: WarrenError.self) { _ = try gate.take(.with { $0.report.number = 9 }) }
    #expect(error?.code == .resourceExhausted)
  }

  @Test func aWorkerSessionLimitsTheRateOfHeartbeats() throws {
    var gate = SessionGate(peer: "n1", timing: SessionTiming())
    _ = try gate.take(openMessage())
    for _ in 0..<10 {
      for _ in 0..<SessionGate.mostHeartbeats { _ = try gate.take(Self.heartbeat) }
      try gate.tick()
    }
    for _ in 0..<SessionGate.mostHeartbeats { _ = try gate.take(Self.heartbeat) }
    #expect(throws: WarrenError.self) { _ = try gate.take(Self.heartbeat) }
  }
}
