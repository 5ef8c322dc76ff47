import ClusterModel
import WarrenAPI
import WarrenProto

extension RemoteNode {
  func lookUpTag(_ query: TagQuery, login: RegistryLogin?) async throws -> TagAnswer {
    let outputs = try await workers.begin(.lookUpTag(query.wire), on: node, login: login)
    guard case .tag(let answer)? = try await outputs.next() else { throw ConnectedWorkers.lost(node) }
    return TagAnswer(wire: answer)
  }

  func moveTag(to reference: String) async throws { try await perform(.moveTag(reference)) { _ in } }

  func cloneData(_ clones: [DataClone], maxFreeze: Duration, yielding: [String]) async throws {
    var request = Warren_V1_DataClones()
    request.clones = clones.map(\.wire)
    request.maxFreeze = maxFreeze.wire
    request.yielding = yielding
    try await perform(.cloneData(request)) { _ in }
  }

  func listeningPorts(of task: TaskID) async throws -> Set<UInt16> {
    var ports: Set<UInt16> = []
    try await perform(.listListeners(task.rawValue)) { output in
      if case .listeningPort(let port) = output { ports.insert(UInt16(clamping: port)) }
    }
    return ports
  }

  func guardReserve(from stack: String) async throws { try await perform(.guardReserve(stack)) { _ in } }
}
