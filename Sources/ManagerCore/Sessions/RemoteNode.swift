import ClusterModel
import FoundationEssentials
import GRPCCore
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// A worker on another machine, asked over its session.
struct RemoteNode: NodeOperations {
  private static let largestPiece = 1 << 20

  let node: NodeID
  let workers: ConnectedWorkers

  func logs(of task: TaskID, _ query: LogQuery) async throws -> AsyncThrowingStream<LogLine, any Error> {
    try await workers.begin(.logs(query.wire(of: task)), on: node).stream { output in
      if case .log(let entry) = output { try LogLine(wire: entry) } else { nil }
    }
  }

  func exec(in task: TaskID, _ command: ExecCommand, input: AsyncStream<ExecInput>) async throws -> AsyncThrowingStream<ExecOutput, any Error> {
    let outputs = try await workers.begin(.exec(command.wire(in: task)), on: node) { writer in
      for await part in input { try await writer.write(.with { $0.exec = part.wire }) }
    }
    return outputs.stream { output in
      if case .exec(let response) = output { ExecOutput(wire: response) } else { nil }
    }
  }

  func listImages() async throws -> [NodeImage] { try await images(try await workers.begin(.listImages(.init()), on: node)) }

  func loadImages(_ archive: AsyncThrowingStream<[UInt8], any Error>) async throws -> [NodeImage] {
    let input = Self.input { write in for try await chunk in archive { try await write(chunk) } }
    return try await images(try await workers.begin(.loadImages(.init()), on: node, input: input))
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

  private func images(_ outputs: OperationOutputs) async throws -> [NodeImage] {
    var images: [NodeImage] = []
    while let output = try await outputs.next() {
      if case .image(let image) = output { images.append(NodeImage(wire: image)) }
    }
    return images
  }

  func exportImage(_ reference: String) async throws -> AsyncThrowingStream<[UInt8], any Error> {
    try await workers.begin(.exportImage(.with { $0.reference = reference }), on: node).stream { output in
      if case .archive(let piece) = output { Array(piece) } else { nil }
    }
  }

  func pullImage(_ reference: String, login: RegistryLogin?) async throws -> AsyncThrowingStream<PullProgress, any Error> {
    try await workers.begin(.pullImage(.with { $0.reference = reference }), on: node, login: login).stream { output in
      if case .progress(let progress) = output { PullProgress(wire: progress) } else { nil }
    }
  }

  func listPeers() async throws -> [MeshPeerStatus] {
    let outputs = try await workers.begin(.listPeers(.init()), on: node)
    var peers: [MeshPeerStatus] = []
    while let output = try await outputs.next() {
      if case .peer(let peer) = output { peers.append(try MeshPeerStatus(wire: peer)) }
    }
    return peers
  }

  func probePorts(_ probes: [PortProbe]) async throws -> [PortProbe] {
    let outputs = try await workers.begin(.probePorts(probes.wire), on: node)
    while let output = try await outputs.next() {
      if case .unreached(let answer) = output { return try [PortProbe](wire: answer) }
    }
    throw ConnectedWorkers.lost(node)
  }

  func probeAddress(_ ip: IPv4Address) async throws -> AddressProbe {
    let outputs = try await workers.begin(.probeAddress(ip.rawValue), on: node)
    while let output = try await outputs.next() {
      if case .addressProbe(let answer) = output { return AddressProbe(wire: answer) }
    }
    throw ConnectedWorkers.lost(node)
  }

  func usage() async throws -> [ResourceUsage] {
    let outputs = try await workers.begin(.listUsage(.init()), on: node)
    while let output = try await outputs.next() {
      if case .usage(let answer) = output { return answer.usage.map(ResourceUsage.init(wire:)) }
    }
    throw ConnectedWorkers.lost(node)
  }

  func pruneImages() async throws -> (references: [String], freedBytes: Int64) {
    let outputs = try await workers.begin(.pruneImages(.init()), on: node)
    while let output = try await outputs.next() {
      if case .pruned(let pruned) = output { return (pruned.references, pruned.freedBytes) }
    }
    throw ConnectedWorkers.lost(node)
  }
}
