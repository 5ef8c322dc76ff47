import ClusterModel
import FoundationEssentials
import GRPCCore
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// A worker on another machine, whose operations are requested over its session.
struct RemoteNode: NodeOperations {
  typealias Request = Warren_V1_OperationStart.OneOf_Request
  typealias Output = Warren_V1_OperationOutput.OneOf_Output

  private static let largestPiece = 1 << 20

  let node: NodeID
  let workers: ConnectedWorkers

  func logs(of task: TaskID, _ query: LogQuery) async throws -> AsyncThrowingStream<[LogLine], any Error> {
    try await begin(.logs(query.wire(of: task))).stream { output in
      if case .log(let entry) = output { try entry.entries().map(LogLine.init(wire:)) } else { nil }
    }
  }

  func exec(in task: TaskID, _ command: ExecCommand, input: AsyncStream<ExecInput>) async throws -> AsyncThrowingStream<
    ExecOutput, any Error
  > {
    let outputs = try await workers.begin(.exec(command.wire(in: task)), on: node) { writer in
      for await part in input { try await writer.write(.with { $0.exec = part.wire }) }
    }
    return outputs.stream { output in
      if case .exec(let response) = output { ExecOutput(wire: response) } else { nil }
    }
  }

  func listImages() async throws -> [NodeImage] { try await images(.listImages(.init())) }

  func loadImages(_ archive: AsyncThrowingStream<[UInt8], any Error>) async throws -> [NodeImage] {
    let input = Self.input { write in for try await chunk in archive { try await write(chunk) } }
    return try await images(.loadImages(.init()), input: input)
  }

  func hasLayer(_ digest: String) async throws -> Bool {
    try await answer(to: .findLayer(digest)) { if case .hasLayer_p(let found) = $0 { found } else { nil } }
  }

  static func input(_ archive: @escaping ArchiveSource) -> OperationTable.Input {
    { writer in
      do {
        try await archive { chunk in
          for start in stride(from: 0, to: chunk.count, by: largestPiece) {
            try await writer.write(.with { $0.archive = Data(chunk[start..<min(start + largestPiece, chunk.count)]) })
          }
        }
        try await writer.write(.with { $0.archiveEnd = true })
      } catch {
        try await writer.write(.with { $0.archiveFailure = Warren_V1_SessionError(error) })
      }
    }
  }

  private func images(
    _ request: Request, input: @escaping OperationTable.Input = { _ in }
  ) async throws -> [NodeImage] {
    var images: [NodeImage] = []
    try await perform(request, input: input) { output in
      if case .image(let image) = output { images.append(NodeImage(wire: image)) }
    }
    return images
  }

  func exportImage(_ reference: String) async throws -> AsyncThrowingStream<[UInt8], any Error> {
    try await export(reference, isPulled: false)
  }

  func exportPulledImage(_ reference: String) async throws -> AsyncThrowingStream<[UInt8], any Error> {
    try await export(reference, isPulled: true)
  }

  private func export(_ reference: String, isPulled: Bool) async throws -> AsyncThrowingStream<[UInt8], any Error> {
    var request = Warren_V1_ShareImageRequest()
    request.reference = reference
    request.pulled = isPulled
    return try await begin(.exportImage(request)).stream { output in
      if case .archive(let piece) = output { Array(piece) } else { nil }
    }
  }

  func loadSpare(_ archive: AsyncThrowingStream<[UInt8], any Error>, isPulled: Bool) async throws {
    var load = Warren_V1_LoadOperation()
    load.spare = true
    load.pulled = isPulled
    let input = Self.input { write in for try await chunk in archive { try await write(chunk) } }
    _ = try await images(.loadImages(load), input: input)
  }

  func pullSpare(_ reference: String, login: RegistryLogin?) async throws -> Bool {
    let outputs = try await workers.begin(.pullSpare(reference), on: node, login: login)
    guard case .hasSpare_p(let answer)? = try await outputs.next() else { throw ConnectedWorkers.lost(node) }
    return answer
  }

  func pullImage(_ reference: String, login: RegistryLogin?) async throws -> AsyncThrowingStream<
    PullProgress, any Error
  > {
    try await workers.begin(.pullImage(.with { $0.reference = reference }), on: node, login: login).stream { output in
      if case .progress(let progress) = output { PullProgress(wire: progress) } else { nil }
    }
  }

  func hasPlatform(of reference: String, login: RegistryLogin?) async throws -> Bool {
    let outputs = try await workers.begin(.checkPlatform(reference), on: node, login: login)
    guard case .hasPlatform_p(let answer)? = try await outputs.next() else { throw ConnectedWorkers.lost(node) }
    return answer
  }

  func listPeers() async throws -> [MeshPeerStatus] {
    var peers: [MeshPeerStatus] = []
    try await perform(.listPeers(.init())) { output in
      if case .peer(let peer) = output { peers.append(try MeshPeerStatus(wire: peer)) }
    }
    return peers
  }

  func probePorts(_ probes: [PortProbe]) async throws -> [PortProbe] {
    try await answer(to: .probePorts(probes.wire)) {
      if case .unreached(let answer) = $0 { try [PortProbe](wire: answer) } else { nil }
    }
  }

  func probeAddress(_ ip: IPv4Address) async throws -> AddressProbe {
    try await answer(to: .probeAddress(ip.rawValue)) {
      if case .addressProbe(let answer) = $0 { AddressProbe(wire: answer) } else { nil }
    }
  }

  func usage() async throws -> [ResourceUsage] {
    try await answer(to: .listUsage(.init())) {
      if case .usage(let answer) = $0 { answer.usage.map(ResourceUsage.init(wire:)) } else { nil }
    }
  }

  func usageHistory(_ query: UsageQuery) async throws -> [UsageSeries] {
    var all: [UsageSeries] = []
    try await perform(.listUsageHistory(query.wire)) { output in
      if case .usageSeries(let series) = output { all.append(UsageSeries(wire: series)) }
    }
    return all
  }

  func measureDisks(_ query: DiskQuery) async throws -> DiskReport {
    try await answer(to: .measureDisks(query.wire)) {
      if case .diskReport(let report) = $0 { DiskReport(wire: report) } else { nil }
    }
  }

  func pruneImages(only references: [String]) async throws -> (references: [String], freedBytes: Int64) {
    try await answer(to: .pruneImages(.with { $0.references = references })) {
      if case .pruned(let pruned) = $0 { (pruned.references, pruned.freedBytes) } else { nil }
    }
  }

  func pruneDownloads() async throws -> Int64 {
    try await answer(to: .pruneDownloads(true)) { if case .pruned(let pruned) = $0 { pruned.freedBytes } else { nil } }
  }

  func begin(_ request: Request) async throws -> OperationOutputs { try await workers.begin(request, on: node) }

  /// Passes each output to `read`, until the operation has ended.
  func perform(
    _ request: Request, input: @escaping OperationTable.Input = { _ in }, read: (Output) async throws -> Void
  ) async throws {
    let outputs = try await workers.begin(request, on: node, input: input)
    while let output = try await outputs.next() { try await read(output) }
  }

  func transfer(_ request: Request, report: FetchReport) async throws {
    try await perform(request) { output in
      if case .fetched(let progress) = output { try await report(progress.doneBytes, progress.totalBytes) }
    }
  }

  private func answer<Answer>(to request: Request, _ convert: (Output) throws -> Answer?) async throws -> Answer {
    let outputs = try await begin(request)
    while let output = try await outputs.next() {
      if let answer = try convert(output) { return answer }
    }
    throw ConnectedWorkers.lost(node)
  }
}
