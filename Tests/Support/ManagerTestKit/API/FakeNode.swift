import ClusterModel
import NIOConcurrencyHelpers
import TestKit

/// A worker that runs nothing. The test sets its logs and images, and it records the calls that it receives.
final class FakeNode: NodeOperations, WithoutVolumes, WithoutContainers {
  struct State {
    var logs: [TaskID: [LogLine]] = [:]
    var followers: [TaskID: AsyncThrowingStream<[LogLine], any Error>.Continuation] = [:]
    var images: [NodeImage] = []
    var loadedBytes = 0
    var largestChunk = 0
    var commands: [(task: TaskID, command: ExecCommand)] = []
  }

  /// The image that the node reports after any load.
  static let image = TestImage(name: "docker.io/library/web:latest", layers: [[1]], command: ["web"])

  let state = NIOLockedValueBox(State())

  func setLog(of task: TaskID, _ lines: [LogLine]) { state.withLockedValue { $0.logs[task] = lines } }
  func append(to task: TaskID, _ line: LogLine) {
    state.withLockedValue {
      $0.logs[task, default: []].append(line)
      $0.followers[task]?.yield([line])
    }
  }
  func breakLog(of task: TaskID, _ error: WarrenError) {
    state.withLockedValue { $0.followers[task]?.finish(throwing: error) }
  }
  func endLog(of task: TaskID) { state.withLockedValue { $0.followers[task]?.finish() } }
  func isFollowed(_ task: TaskID) -> Bool { state.withLockedValue { $0.followers[task] != nil } }

  func logs(of task: TaskID, _ query: LogQuery) async throws -> AsyncThrowingStream<[LogLine], any Error> {
    let (stream, continuation) = AsyncThrowingStream.makeStream(of: [LogLine].self)
    try state.withLockedValue { state in
      guard let all = state.logs[task] else { throw WarrenError(.notFound, "no log of \(task)") }
      let lines = all.filter { line in query.since.map { line.at >= $0 } ?? true }.suffix(query.tail ?? .max)
      // Small batches, so that a test with a few lines has several.
      for start in stride(from: 0, to: lines.count, by: 2) {
        continuation.yield(Array(lines.dropFirst(start).prefix(2)))
      }
      if query.follow { state.followers[task] = continuation } else { continuation.finish() }
    }
    return stream
  }

  /// Echoes the input. When the input is closed, it exits with the number of bytes as its code.
  func exec(in task: TaskID, _ command: ExecCommand, input: AsyncStream<ExecInput>) async throws -> AsyncThrowingStream<
    ExecOutput, any Error
  > {
    state.withLockedValue { $0.commands.append((task, command)) }
    if command.arguments == ["missing"] { throw WarrenError(.notFound, "no program missing in the image") }
    let (stream, continuation) = AsyncThrowingStream.makeStream(of: ExecOutput.self)
    let echo = Task {
      var count: Int32 = 0
      loop: for await part in input {
        switch part {
        case .stdin(let bytes):
          continuation.yield(.stdout(bytes))
          count += Int32(bytes.count)
        case .resize(let size): continuation.yield(.stderr(Array("\(size.columns)x\(size.rows)".utf8)))
        case .stdinClosed: break loop
        }
      }
      continuation.yield(.exit(count))
      continuation.finish()
    }
    continuation.onTermination = { _ in echo.cancel() }
    return stream
  }

  func listImages() async throws -> [NodeImage] { state.withLockedValue { $0.images } }

  func hasLayer(_ digest: String) -> Bool { false }

  func loadImages(_ archive: AsyncThrowingStream<[UInt8], any Error>) async throws -> [NodeImage] {
    for try await chunk in archive {
      state.withLockedValue {
        $0.loadedBytes += chunk.count
        $0.largestChunk = max($0.largestChunk, chunk.count)
      }
    }
    let digest = Self.image.descriptor.digest.description
    return [NodeImage(reference: Self.image.name, digest: digest, sizeBytes: 5, createdAt: .epoch)]
  }

  func pullImage(_ reference: String, login: RegistryLogin?) async throws -> AsyncThrowingStream<
    PullProgress, any Error
  > {
    AsyncThrowingStream {
      $0.yield(PullProgress(message: "pulling", doneBytes: 1, totalBytes: 2))
      $0.yield(
        PullProgress(
          message: "done", image: NodeImage(reference: reference, digest: "sha256:2", sizeBytes: 2, createdAt: .epoch)))
      $0.finish()
    }
  }

  func pruneDownloads() async throws -> Int64 { 0 }

  func pruneImages(only references: [String]) async throws -> (references: [String], freedBytes: Int64) {
    state.withLockedValue { state in
      let removed = state.images.filter { !$0.inUse && (references.isEmpty || references.contains($0.reference)) }
      state.images.removeAll(where: removed.contains)
      return (removed.map(\.reference), 42)
    }
  }

  func measureDisks(_ query: DiskQuery) -> DiskReport { DiskReport() }

  func usageHistory(_ query: UsageQuery) -> [UsageSeries] { [] }

  func usage() -> [ResourceUsage] {
    var usage = ResourceUsage()
    usage.owner = ResourceUsage.Owner(
      task: TaskID("t1"), container: "t1-0", service: "shop_web", stack: "shop", slot: 2)
    (usage.cpuSeconds, usage.memoryBytes, usage.processes) = (1.5, 4096, 3)
    return [ResourceUsage(), usage]
  }

  func probePorts(_ probes: [PortProbe]) -> [PortProbe] { [] }
  func probeAddress(_ ip: IPv4Address) -> AddressProbe { AddressProbe() }
  func listPeers() -> [MeshPeerStatus] { [MeshPeerStatus(peer: "edge-2", path: .relayed)] }
}
