import FoundationEssentials
import SwiftProtobuf

extension Containers {
  package func memo(of id: String) async throws -> [UInt8] {
    Array(try await record(id).extensions[Self.memoKey]?.value ?? Data())
  }

  /// Replaces a container's memo without restarting the container.
  package func setMemo(_ memo: [UInt8], of id: String) async throws {
    try await client.unary("update the container \(id)", client.containers.update) {
      $0.container.id = id
      $0.container.extensions[Self.memoKey] = .with {
        $0.typeURL = Self.memoKey
        $0.value = Data(memo)
      }
      $0.updateMask.paths = ["extensions.\(Self.memoKey)"]
    }
  }
}
