import ClusterModel
import FoundationEssentials
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension RemoteNode {
  func copy(_ source: CopySource, from task: TaskID, to write: @escaping ArchiveWriter) async throws {
    let outputs = try await workers.begin(.copyFrom(source.wire(in: task)), on: node)
    while let output = try await outputs.next() {
      if case .archive(let piece) = output { try await write(Array(piece)) }
    }
  }

  func copy(_ archive: @escaping ArchiveSource, to destination: CopyDestination, in task: TaskID) async throws {
    let outputs = try await workers.begin(.copyTo(destination.wire(in: task)), on: node, input: Self.input(archive))
    while try await outputs.next() != nil {}
  }

  func processes(of task: TaskID) async throws -> [TaskProcess] {
    let outputs = try await workers.begin(.listProcesses(.with { $0.task = task.rawValue }), on: node)
    guard case .processes(let list)? = try await outputs.next() else { throw ConnectedWorkers.lost(node) }
    return list.processes.map(TaskProcess.init(wire:))
  }

  func send(signal: String, to task: TaskID) async throws {
    let request = Warren_V1_SignalTaskRequest.with {
      $0.task = task.rawValue
      $0.signal = signal
    }
    let outputs = try await workers.begin(.signal(request), on: node)
    while try await outputs.next() != nil {}
  }
}
