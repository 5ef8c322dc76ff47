package import ClusterModel
package import GRPCCore
package import WarrenAPI
package import WarrenProto

/// The outputs of one operation on a worker, for a single reader. The operation ends when this object is deallocated.
package final class OperationOutputs: Sendable {
  package typealias Source = RPCAsyncSequence<Warren_V1_OperationOutput, any Error>

  private let node: NodeID
  private let source: SerialIterator<Source>
  private let onRelease: @Sendable () -> Void

  package init(node: NodeID, source: SerialIterator<Source>, onRelease: @escaping @Sendable () -> Void) {
    self.node = node
    self.source = source
    self.onRelease = onRelease
  }

  deinit { onRelease() }

  /// - Throws: the reason why the worker could not start the operation.
  func started() async throws {
    guard case .started? = try await next() else { throw ConnectedWorkers.lost(node) }
  }

  /// Returns the next output, or nil once the operation has ended successfully.
  func next() async throws -> Warren_V1_OperationOutput.OneOf_Output? {
    while true {
      let message: Warren_V1_OperationOutput?
      do { message = try await source.next() } catch {
        try Task.checkCancellation()
        throw ConnectedWorkers.lost(node)
      }
      switch message?.output {
      case .end: return nil
      case .failure(let error): throw WarrenError(wire: error)
      case let output?: return output
      case nil: if message == nil { throw ConnectedWorkers.lost(node) }
      }
    }
  }

  /// Returns a stream of the outputs for which `convert` returns a value. Outputs are fetched only as they are read.
  func stream<Element: Sendable>(
    _ convert: @escaping @Sendable (Warren_V1_OperationOutput.OneOf_Output) throws -> Element?
  ) -> AsyncThrowingStream<Element, any Error> {
    AsyncThrowingStream {
      while let output = try await self.next() {
        if let element = try convert(output) { return element }
      }
      return nil
    }
  }
}
