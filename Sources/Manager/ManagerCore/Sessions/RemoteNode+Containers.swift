import ClusterModel
import FoundationEssentials
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension RemoteNode {
  func copy(_ source: CopySource, from task: TaskID, to write: @escaping ArchiveWriter) async throws {
    try await perform(.copyFrom(source.wire(in: task))) { output in
      if case .archive(let piece) = output { try await write(Array(piece)) }
    }
  }

  func copy(_ archive: @escaping ArchiveSource, to destination: CopyDestination, in task: TaskID) async throws {
    try await perform(.copyTo(destination.wire(in: task)), input: Self.input(archive)) { _ in }
  }

  func processes(of task: TaskID) async throws -> [TaskProcess] {
    let outputs = try await begin(.listProcesses(.with { $0.task = task.rawValue }))
    guard case .processes(let list)? = try await outputs.next() else { throw ConnectedWorkers.lost(node) }
    return list.processes.map(TaskProcess.init(wire:))
  }

  func send(signal: String, to task: TaskID) async throws {
    let request = Warren_V1_SignalTaskRequest.with {
      $0.task = task.rawValue
      $0.signal = signal
    }
    try await perform(.signal(request)) { _ in }
  }
}
