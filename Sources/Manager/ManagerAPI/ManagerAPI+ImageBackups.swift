import AsyncAlgorithms
package import ClusterModel
import Protection
import WarrenAPI

/// Passes the archives of loaded images between nodes and backups.
extension ManagerAPI {
  package func export(_ image: ImageRecord, to write: ArchiveWriter) async throws {
    guard let archive = await imageCopy(of: image.id.rawValue, to: "", in: store.view).archive() else {
      throw WarrenError(.notFound, "no connected node has the image; start one that does, or load or build it again")
    }
    for try await piece in archive { try await write(piece) }
  }

  /// Loads the image from the first destination that can be read.
  func restore(_ image: ImageRecord, from destinations: [BackupDestination], to node: any NodeOperations) async throws {
    for (index, destination) in destinations.enumerated() {
      do { return try await load(image, from: destination, on: node) } catch {
        if index == destinations.count - 1 { throw error }
      }
    }
  }

  private func load(
    _ image: ImageRecord, from destination: BackupDestination, on node: any NodeOperations
  ) async throws {
    let backups = try backupContext()
    let pieces = AsyncThrowingChannel<[UInt8], any Error>()
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask {
        do {
          try await ImageBackups.read(image, from: destination, backups) { await pieces.send($0) }
          pieces.finish()
        } catch { pieces.fail(error) }
      }
      let iterator = SerialIterator(over: pieces)
      _ = try await node.loadImages(AsyncThrowingStream { try await iterator.next() })
      group.cancelAll()
    }
  }
}
