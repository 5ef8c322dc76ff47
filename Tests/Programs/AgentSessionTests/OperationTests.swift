import ClusterModel
import GRPCCore
import NIOConcurrencyHelpers
import SwiftProtobuf
import TestKit
import Testing
import WarrenAPI
import Worker

@testable import ManagerCore
@testable import ManagerTestKit

/// Operations that a manager runs on a remote worker, over that worker's session.
@Suite struct OperationTests {
  private static let task: TaskID = "t1"

  /// Opens a session whose worker serves `node`, and passes `body` the manager's proxy for it.
  private static func run(
    on node: any NodeOperations, _ body: @Sendable (SessionFixture, any NodeOperations) async throws -> Void
  ) async throws {
    try await SessionFixture.run { fixture in
      let session = try fixture.session()
      await session.serve(node)
      let assignments = try await session.open(SessionFixture.node)
      let workers = fixture.managers[0].workers
      try await eventually("it can be asked") { workers.operations(on: "n1") != nil }
      try await body(fixture, try #require(workers.operations(on: "n1")))
      withExtendedLifetime(assignments) {}
    }
  }

  private static func line(_ second: Int64, _ text: String) -> LogLine {
    LogLine(at: Timestamp(seconds: second), stream: .stderr, bytes: Array(text.utf8))
  }

  @Test func logsAreStreamedFromTheWorker() async throws {
    let node = FakeNode()
    node.setLog(of: Self.task, (0..<1000).map { Self.line($0, "line \($0)") })
    try await Self.run(on: node) { _, remote in
      var lines: [LogLine] = []
      for try await batch in try await remote.logs(of: Self.task, LogQuery(tail: 900, since: Timestamp(seconds: 5))) {
        lines += batch
      }
      #expect(lines == (100..<1000).map { Self.line($0, "line \($0)") })

      let error = await failure { _ = try await remote.logs(of: "none", LogQuery()) }
      #expect(error?.code == .notFound)

      var followed = try await remote.logs(of: Self.task, LogQuery(follow: true, tail: 0)).makeAsyncIterator()
      node.append(to: Self.task, Self.line(2000, "more"))
      #expect(try await followed.next() == [Self.line(2000, "more")])
      node.breakLog(of: Self.task, WarrenError(.dataLoss, "the log is damaged"))
      #expect(await failure { _ = try await followed.next() }?.code == .dataLoss)
    }
  }

  @Test func execCarriesInputOutputAndTheExitCode() async throws {
    let node = FakeNode()
    try await Self.run(on: node) { _, remote in
      var command = ExecCommand(arguments: ["cat"])
      (command.env, command.workingDirectory, command.user, command.tty) = (["A=b"], "/tmp", "me", true)
      command.size = TerminalSize(columns: 80, rows: 24)
      let (input, keyboard) = AsyncStream<ExecInput>.makeStream()
      keyboard.yield(.stdin(Array("hello".utf8)))
      keyboard.yield(.resize(TerminalSize(columns: 100, rows: 50)))
      keyboard.yield(.stdinClosed)
      var outputs: [ExecOutput] = []
      for try await output in try await remote.exec(in: Self.task, command, input: input) { outputs.append(output) }
      #expect(outputs == [.stdout(Array("hello".utf8)), .stderr(Array("100x50".utf8)), .exit(5)])
      #expect(node.state.withLockedValue { $0.commands.first?.command } == command)

      let missing = ExecCommand(arguments: ["missing"])
      #expect(await failure { _ = try await remote.exec(in: Self.task, missing, input: input) }?.code == .notFound)
    }
  }

  @Test func imageAndStatusCallsReachTheWorker() async throws {
    let node = FakeNode()
    let image = NodeImage(
      reference: "web", digest: "sha256:1", sizeBytes: 7, createdAt: Timestamp(seconds: 9), inUse: true)
    node.state.withLockedValue { $0.images = [image] }
    try await Self.run(on: node) { _, remote in
      #expect(try await remote.listImages() == [image])
      let pieces = AsyncThrowingStream<[UInt8], any Error> { sink in
        for _ in 0..<5 { sink.yield([UInt8](repeating: 1, count: 3 << 20)) }
        sink.finish()
      }
      #expect(try await remote.loadImages(pieces).map(\.reference) == [FakeNode.image.name])
      #expect(node.state.withLockedValue { $0.loadedBytes } == 15 << 20)
      #expect(node.state.withLockedValue { $0.largestChunk } <= 1 << 20)
      let broken = AsyncThrowingStream<[UInt8], any Error> {
        $0.finish(throwing: WarrenError(.invalidArgument, "the chunk is too large"))
      }
      #expect(await failure { _ = try await remote.loadImages(broken) }?.code == .invalidArgument)

      var progress: [PullProgress] = []
      for try await step in try await remote.pullImage("redis", login: nil) { progress.append(step) }
      #expect(progress.map(\.message) == ["pulling", "done"])
      #expect(progress.last?.image?.reference == "redis")
      node.state.withLockedValue {
        $0.images.append(NodeImage(reference: "old", digest: "sha256:3", sizeBytes: 1, createdAt: .epoch))
      }
      let pruned = try await remote.pruneImages(only: [])
      #expect(pruned.references == ["old"] && pruned.freedBytes == 42)
      #expect(try await remote.listPeers() == [MeshPeerStatus(peer: "edge-2", path: .relayed)])
      #expect(
        try await remote.usage().map { "\($0.owner?.stack ?? "machine") \($0.memoryBytes)" } == [
          "machine 0", "shop 4096",
        ])
    }
  }

  @Test func cancellingAnOperationEndsItOnTheWorker() async throws {
    let node = EndlessNode()
    try await Self.run(on: node) { _, remote in
      let reader = Task {
        for try await _ in try await remote.logs(of: Self.task, LogQuery(follow: true)) {}
      }
      try await eventually("it is read") { node.readers == 1 }
      reader.cancel()
      try await eventually("the node knows") { node.readers == 0 }

      // The command reads no input and writes no output, so no failed write can reveal the cancellation.
      let stuck = Task {
        let flood = AsyncStream<ExecInput> { .stdin([UInt8](repeating: 0, count: 1 << 20)) }
        for try await _ in try await remote.exec(in: Self.task, ExecCommand(arguments: ["sleep"]), input: flood) {}
      }
      try await eventually("it runs") { node.readers == 1 }
      stuck.cancel()
      try await eventually("the node has ended it") { node.readers == 0 }
    }
  }

  @Test func anOperationFailsWhenTheSessionEnds() async throws {
    let node = EndlessNode()
    try await SessionFixture.run { fixture in
      let session = try fixture.session()
      await session.serve(node)
      let worker = Task {
        for try await _ in try await session.open(SessionFixture.node) {}
      }
      let workers = fixture.managers[0].workers
      try await eventually("it can be asked") { workers.operations(on: "n1") != nil }
      let remote = try #require(workers.operations(on: "n1"))
      let reader = Task {
        await failure { for try await _ in try await remote.logs(of: Self.task, LogQuery(follow: true)) {} }
      }
      try await eventually("it is read") { node.readers == 1 }
      worker.cancel()
      #expect(await reader.value?.code == .unavailable)
      try await eventually("the node has ended it") { node.readers == 0 }
      try await eventually("it cannot be asked") { workers.operations(on: "n1") == nil }
      #expect(await failure { _ = try await remote.listImages() }?.code == .unavailable)
    }
  }

  /// The connection's certificate can expire during a session.
  @Test func aWorkerEndsItsSessionIfTheManagerRefusesItsCalls() async throws {
    try await Self.run(on: FakeNode()) { fixture, remote in
      fixture.managers[0].refuses.withLockedValue { $0 = true }
      #expect(await failure { _ = try await remote.listImages() }?.code == .unavailable)
      try await eventually("the session is over") { fixture.managers[0].workers.operations(on: "n1") == nil }
    }
  }

  @Test func onlyTheTargetNodeCanAnswerARequestForAWorkerOperation() async throws {
    let table = ConnectedWorkers()
    let messages = table.connect("n1", session: table.newSession())
    let asking = Task { try await table.begin(.listImages(.init()), on: "n1") }
    var iterator = messages.makeAsyncIterator()
    let number = try #require(await iterator.next()).operation.number
    #expect(throws: WarrenError.self) { _ = try table.claim(number, by: "n2") }
    #expect(throws: WarrenError.self) { _ = try table.claim(number + 1, by: "n1") }
    asking.cancel()
    #expect(await iterator.next()?.over.number == number)
    await #expect(throws: CancellationError.self) { _ = try await asking.value }
  }

  @Test func pendingOperationsOnANodeAreLimited() async throws {
    let table = ConnectedWorkers()
    let messages = table.connect("n1", session: table.newSession())
    let asking = Task {
      await withDiscardingTaskGroup { group in
        for _ in 0..<OperationKind.other.limit {
          group.addTask { _ = try? await table.begin(.listImages(.init()), on: "n1") }
        }
      }
    }
    var iterator = messages.makeAsyncIterator()
    for _ in 0..<OperationKind.other.limit { _ = await iterator.next() }
    #expect(await failure { _ = try await table.begin(.listImages(.init()), on: "n1") }?.code == .resourceExhausted)
    asking.cancel()
    await asking.value
  }

  @Test func hundredsOfFollowedLogsDoNotDisturbTheSession() async throws {
    let node = EndlessNode()
    try await Self.run(on: node) { _, remote in
      var logs: [AsyncThrowingStream<[LogLine], any Error>] = []
      for _ in 0..<300 { logs.append(try await remote.logs(of: Self.task, LogQuery(follow: true))) }
      #expect(try await remote.listImages().isEmpty)
      logs.append(try await remote.logs(of: Self.task, LogQuery()))

      logs.removeLast(logs.count - 1)
      try await eventually("the node has ended the other readers") { node.readers <= 1 }
      #expect(try await remote.listImages().isEmpty)
      withExtendedLifetime(logs) { #expect(node.readers == 1, "the session has survived") }
    }
  }

  /// The whole path: a client calls a manager about a task on another node.
  @Test func apiCallsReachTasksOnOtherNodes() async throws {
    let node = FakeNode()
    node.setLog(of: Self.task, [Self.line(1, "from afar")])
    try await Self.run(on: node) { fixture, _ in
      let service = ClusterService(id: "s", spec: APIFixture.spec("web"))
      try await fixture.store.update { try $0.put(service) }
      try await fixture.addTask(Self.task) {
        $0.serviceID = service.id
        $0.status.state = .running
      }
      try await APIFixture.withServer(fixture.store, fixture.log, workers: fixture.managers[0].workers) { client in
        let lines = try await client.stream { stub in
          try await stub.serviceLogs(.with { $0.service = "web" }) { response in
            var lines: [String] = []
            for try await entry in response.messages { lines.append(String(decoding: entry.line, as: UTF8.self)) }
            return lines
          }
        }
        #expect(lines == ["from afar"])
      }
    }
  }
}

/// A node whose logs never end, and whose commands neither read nor write.
private final class EndlessNode: NodeOperations, WithoutVolumes, WithoutContainers {
  private let count = NIOLockedValueBox(0)
  var readers: Int { count.withLockedValue { $0 } }

  private func endless<Element: Sendable>() -> AsyncThrowingStream<Element, any Error> {
    let (stream, continuation) = AsyncThrowingStream<Element, any Error>.makeStream()
    count.withLockedValue { $0 += 1 }
    continuation.onTermination = { [count] _ in count.withLockedValue { $0 -= 1 } }
    return stream
  }

  func logs(of task: TaskID, _ query: LogQuery) async throws -> AsyncThrowingStream<[LogLine], any Error> { endless() }
  func exec(in task: TaskID, _ command: ExecCommand, input: AsyncStream<ExecInput>) async throws -> AsyncThrowingStream<
    ExecOutput, any Error
  > {
    endless()
  }
  func listImages() async throws -> [NodeImage] { [] }
  func hasLayer(_ digest: String) -> Bool { false }
  func loadImages(_ archive: AsyncThrowingStream<[UInt8], any Error>) async throws -> [NodeImage] { [] }
  func pullImage(_ reference: String, login: RegistryLogin?) async throws -> AsyncThrowingStream<
    PullProgress, any Error
  > { endless() }
  func pruneImages(only references: [String]) async throws -> (references: [String], freedBytes: Int64) { ([], 0) }
  func pruneDownloads() async throws -> Int64 { 0 }
  func probePorts(_ probes: [PortProbe]) -> [PortProbe] { [] }
  func probeAddress(_ ip: IPv4Address) -> AddressProbe { AddressProbe() }
  func listPeers() -> [MeshPeerStatus] { [] }
  func usage() -> [ResourceUsage] { [] }
  func usageHistory(_ query: UsageQuery) -> [UsageSeries] { [] }
  func measureDisks(_ query: DiskQuery) -> DiskReport { DiskReport() }
}
