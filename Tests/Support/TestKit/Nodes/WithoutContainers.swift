package import ClusterModel

/// Default implementations for a fake node whose tasks have no files and no processes.
package protocol WithoutContainers: ContainerOperations, UpdateOperations, SpareOperations {}

extension WithoutContainers {
  private var refusal: WarrenError { WarrenError(.unimplemented, "this fake node has no containers") }

  package func copy(_ source: CopySource, from task: TaskID, to write: @escaping ArchiveWriter) throws { throw refusal }
  package func copy(_ archive: @escaping ArchiveSource, to destination: CopyDestination, in task: TaskID) throws {
    throw refusal
  }
  package func processes(of task: TaskID) throws -> [TaskProcess] { throw refusal }
  package func send(signal: String, to task: TaskID) throws { throw refusal }
  package func lookUpTag(_ query: TagQuery, login: RegistryLogin?) throws -> TagAnswer { throw refusal }
  package func hasPlatform(of reference: String, login: RegistryLogin?) throws -> Bool { throw refusal }
  package func moveTag(to reference: String) throws { throw refusal }
  package func cloneData(_ clones: [DataClone], maxFreeze: Duration, yielding: [String]) throws { throw refusal }
  package func pullSpare(_ reference: String, login: RegistryLogin?) throws -> Bool { throw refusal }
  package func loadSpare(_ archive: AsyncThrowingStream<[UInt8], any Error>, isPulled: Bool) throws { throw refusal }
  package func exportPulledImage(_ reference: String) throws -> AsyncThrowingStream<[UInt8], any Error> {
    throw refusal
  }
  package func listeningPorts(of task: TaskID) -> Set<UInt16> { [] }
  package func guardReserve(from stack: String) throws { throw refusal }
}
