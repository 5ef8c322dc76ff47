import ClusterModel
import GRPCCore
import NIOConcurrencyHelpers
import SwiftProtobuf
import Testing
import WarrenAPI
import WarrenProto

@testable import ManagerTestKit

@Suite(.timeLimit(.minutes(10))) struct LogCallTests {
  private static func line(_ second: Int64, _ text: String, _ stream: LogLine.Stream = .stdout) -> LogLine {
    LogLine(at: Timestamp(seconds: second), stream: stream, bytes: Array(text.utf8))
  }

  private static func read(_ client: WarrenClient, _ request: Warren_V1_ServiceLogsRequest) async throws
    -> [Warren_V1_LogEntry]
  {
    try await client.stream {
      try await $0.serviceLogs(request) { try await $0.messages.reduce(into: []) { $0.append($1) } }
    }
  }

  private static func text(_ entry: Warren_V1_LogEntry) -> String { String(decoding: entry.line, as: UTF8.self) }

  @Test func theLogsOfAServicesTasksAreMergedByTime() async throws {
    try await APIFixture.run { fixture in
      let client = fixture.client
      let web = try await client.createService(APIFixture.spec("web"))
      try await fixture.addTask("t1", of: web)
      try await fixture.addTask("t2", of: web, slot: 2)
      try await fixture.addTask("t3", of: web, slot: 3)
      fixture.node.setLog(of: "t1", [Self.line(1, "a"), Self.line(4, "d"), Self.line(6, "f")])
      fixture.node.setLog(of: "t2", [Self.line(2, "b", .stderr), Self.line(3, "c"), Self.line(5, "e")])
      let all = try await Self.read(client, .with { $0.service = "web" })
      try #require(all.map(Self.text) == ["a", "b", "c", "d", "e", "f"])
      #expect(all[1].taskID == "t2")
      #expect((all[1].stream, all[1].slot, all[1].serviceName, all[1].nodeID) == (.stderr, 2, "web", "edge-1"))
      let tail = try await Self.read(
        client,
        .with {
          $0.service = "web"
          $0.tail = 1
        })
      #expect(tail.map(Self.text) == ["e", "f"])
      let since = try await Self.read(
        client,
        .with {
          $0.task = "t1"
          $0.since = Timestamp(seconds: 4).wire
        })
      #expect(since.map(Self.text) == ["d", "f"])
      fixture.node.setLog(of: "t3", [Self.line(0, "lines may be missing")])
      let resumed = try await Self.read(
        client,
        .with {
          $0.service = "web"
          $0.taskSince = ["t1": Timestamp(seconds: 6).wire]
        })
      #expect(resumed.map(Self.text) == ["lines may be missing", "b", "c", "e", "f"])
      #expect(resumed.first?.taskID == "", "a node's notice is no line of the task")
    }
  }

  @Test func batchesHoldTheSameEntriesInFewerMessages() async throws {
    try await APIFixture.run { fixture in
      let web = try await fixture.client.createService(APIFixture.spec("web"))
      for slot in 1...3 {
        try await fixture.addTask(TaskID("t\(slot)"), of: web, slot: slot)
        let lines = (0..<50).map { Self.line(Int64(1 + $0 * slot), "\(slot) \($0)", $0 % 3 == 0 ? .stderr : .stdout) }
        fixture.node.setLog(of: TaskID("t\(slot)"), lines)
      }
      var request = Warren_V1_ServiceLogsRequest.with { $0.service = "web" }
      let single = try await Self.read(fixture.client, request)
      request.acceptsBatches = true
      let batches = try await Self.read(fixture.client, request)
      #expect(single.count == 150 && !single.contains(where: \.hasBatch))
      #expect(single.map(\.at.seconds) == single.map(\.at.seconds).sorted())
      #expect(try batches.flatMap { try $0.entries() } == single)
      #expect(batches.count < single.count)
      request.skippedTasks = ["t2"]
      let rest = try await Self.read(fixture.client, request).flatMap { try $0.entries() }
      #expect(rest == single.filter { $0.taskID != "t2" })
    }
  }

  @Test func availableLogLinesAreSentBeforeTheErrorForAnUnreachableNode() async throws {
    try await APIFixture.run { fixture in
      let web = try await fixture.client.createService(APIFixture.spec("web"))
      try await fixture.addTask("far", of: web, node: "edge-2")
      try await fixture.addTask("near", of: web, slot: 2)
      fixture.node.setLog(of: "near", [Self.line(1, "a"), Self.line(1, "b")])
      let lines = NIOLockedValueBox<[String]>([])
      let read = { @Sendable () async -> WarrenError.Code? in
        await failure {
          try await fixture.client.stream {
            try await $0.serviceLogs(.with { $0.service = "web" }) { response in
              for try await entry in response.messages { lines.withLockedValue { $0.append(Self.text(entry)) } }
            }
          }
        }?.code
      }
      #expect(await read() == .unavailable)
      #expect(lines.withLockedValue { $0 } == ["a", "b"])
      try await fixture.change("far") { $0.desiredState = .shutdown }
      #expect(await read() == nil, "nobody misses what an earlier task wrote")
    }
  }

  @Test func followingServiceLogsReportsAnUnreachableNodeAndKeepsStreamingFromOtherNodes() async throws {
    try await APIFixture.run { fixture in
      let web = try await fixture.client.createService(APIFixture.spec("web"))
      try await fixture.addTask("far", of: web, node: "edge-2")
      try await fixture.addTask("near", of: web, slot: 2)
      fixture.node.setLog(of: "near", [Self.line(1, "a")])
      let entries = NIOLockedValueBox<[Warren_V1_LogEntry]>([])
      async let end = failure {
        try await fixture.client.stream { stub in
          try await stub.serviceLogs(.with { ($0.service, $0.follow) = ("web", true) }) { response in
            for try await entry in response.messages { entries.withLockedValue { $0.append(entry) } }
          }
        }
      }
      try await fixture.until { fixture.node.isFollowed("near") }
      fixture.node.append(to: "near", Self.line(2, "b"))
      try await fixture.until { entries.withLockedValue { $0.count } == 3 }
      let all = entries.withLockedValue { $0 }
      try #require(all.map(\.taskID) == ["near", "", "near"])
      #expect(Self.text(all[1]).hasPrefix("node edge-2 cannot be reached") && Self.text(all[2]) == "b")
      let session = fixture.workers.connect("edge-2", session: 1)
      #expect(await end?.message.hasPrefix("node edge-2 can be reached again") == true)
      withExtendedLifetime(session) {}
    }
  }

  @Test func followingAServiceLogFailsIfTheLogOfOneTaskCannotBeRead() async throws {
    try await APIFixture.run { fixture in
      let web = try await fixture.client.createService(APIFixture.spec("web"))
      for (slot, id) in ["t1", "t2"].enumerated() {
        try await fixture.addTask(TaskID(id), of: web, slot: slot + 1)
        fixture.node.setLog(of: TaskID(id), [])
      }
      async let refusal = failure {
        _ = try await Self.read(
          fixture.client,
          .with {
            $0.service = "web"
            $0.follow = true
          })
      }
      try await fixture.until { fixture.node.isFollowed("t1") && fixture.node.isFollowed("t2") }
      fixture.node.breakLog(
        of: "t2", WarrenError(.unavailable, "the file cannot be read; the disk is gone; look at it"))
      #expect(await refusal?.message == "the file cannot be read; the disk is gone; look at it")
    }
  }

  @Test func aFollowedLogHasNoGapAndIncludesTasksThatStartLater() async throws {
    try await APIFixture.run { fixture in
      let client = fixture.client
      let web = try await client.createService(APIFixture.spec("web"))
      try await fixture.addTask("t1", of: web)
      try await fixture.addTask("t2", of: web, slot: 2, state: .pending)
      fixture.node.setLog(of: "t1", [Self.line(2, "a"), Self.line(2, "b")])
      let texts = NIOLockedValueBox<[String]>([])
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
          try await client.stream { stub in
            try await stub.serviceLogs(
              .with {
                $0.service = "web"
                $0.follow = true
              }
            ) { response in
              for try await entry in response.messages { texts.withLockedValue { $0.append(Self.text(entry)) } }
            }
          }
        }
        try await fixture.until { fixture.node.isFollowed("t1") }
        fixture.node.append(to: "t1", Self.line(2, "c"))
        // Each task has its own stream, so new lines of two tasks can overtake each other.
        try await fixture.until { texts.withLockedValue { $0.count } >= 3 }
        fixture.node.setLog(of: "t2", [Self.line(4, "d")])
        try await fixture.change("t2") { $0.status.state = .running }
        try await fixture.until { fixture.node.isFollowed("t2") }
        fixture.node.append(to: "t2", Self.line(5, "e"))
        try await fixture.until { texts.withLockedValue { $0.count } == 5 }
        for task in ["t1", "t2"] as [TaskID] {
          try await fixture.removeTask(task)
          fixture.node.endLog(of: task)
        }
        try await fixture.store.update { transaction in
          if let service = transaction.view.service(web.id) { try transaction.remove(service) }
        }
        try await group.waitForAll()
      }
      #expect(texts.withLockedValue { $0 } == ["a", "b", "c", "d", "e"])
    }
  }

  @Test func aFollowedLogWithTailZeroSendsOnlyNewLines() async throws {
    try await APIFixture.run { fixture in
      let web = try await fixture.client.createService(APIFixture.spec("web"))
      try await fixture.addTask("t1", of: web)
      fixture.node.setLog(of: "t1", [Self.line(1, "old")])
      let lines = NIOLockedValueBox<[String]>([])
      let reading = Task {
        try await fixture.client.stream { stub in
          try await stub.serviceLogs(.with { ($0.service, $0.follow, $0.tail) = ("web", true, 0) }) { response in
            for try await entry in response.messages { lines.withLockedValue { $0.append(Self.text(entry)) } }
          }
        }
      }
      try await fixture.until { fixture.node.isFollowed("t1") }
      fixture.node.append(to: "t1", Self.line(2, "new"))
      try await fixture.until { lines.withLockedValue { !$0.isEmpty } }
      #expect(lines.withLockedValue { $0 } == ["new"])
      reading.cancel()
      _ = await reading.result
    }
  }

  @Test func aLogCursorDetectsLinesThatWereSkippedOrAlreadyRead() {
    var tail = LogMark(at: Timestamp(seconds: 2), isTail: true)
    let passed = [1, 2, 2, 3].map { tail.covers(Timestamp(seconds: $0)) }
    #expect(passed == [true, true, true, false])
    tail.advance(to: Timestamp(seconds: 4))
    let read = [4, 4].map { tail.covers(Timestamp(seconds: $0)) }
    #expect(read == [true, false], "all of that time were read")
  }

  @Test func invalidLogRequestsAreRefused() async throws {
    try await APIFixture.run { fixture in
      let client = fixture.client
      let web = try await client.createService(APIFixture.spec("web"))
      try await fixture.addTask("far", of: web, node: "edge-2")
      try await fixture.addTask("unplaced", of: web, state: .pending, node: nil)
      func refusal(_ make: (inout Warren_V1_ServiceLogsRequest) -> Void) async -> WarrenError.Code? {
        let request = Warren_V1_ServiceLogsRequest.with { make(&$0) }
        return await failure { _ = try await Self.read(client, request) }?.code
      }
      #expect(await refusal { _ in } == .invalidArgument)
      #expect(
        await refusal {
          $0.task = "far"
          $0.service = "web"
        } == .invalidArgument)
      #expect(await refusal { $0.service = "nope" } == .notFound)
      #expect(await refusal { $0.task = "nope" } == .notFound)
      #expect(await refusal { $0.task = "far" } == .unavailable)
      #expect(await refusal { $0.task = "unplaced" } == .failedPrecondition)
    }
  }
}
