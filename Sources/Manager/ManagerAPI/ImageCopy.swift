import ClusterModel
import ImageArchives

/// Copies an image to another node, from the first node that has the recorded version.
struct ImageCopy: Sendable {
  private struct Offer: Sendable {
    let node: NodeID
    let archive: AsyncThrowingStream<[UInt8], any Error>
  }

  let name: String
  let record: ImageRecord?
  let sources: [NodeID: any NodeOperations]
  /// Whether the sources have the image from its registry. Such a copy is always a spare one.
  var isPulled = false
  var isSpare = false

  /// Few attempts are made, because each may transfer the whole image, and the destination may be at fault.
  private static let mostAttempts = 3

  /// Copies the image. After a failure it tries another source node, so that one bad node cannot block the copy.
  /// - Returns: false when no source offers the image.
  func run(to destination: any NodeOperations, onStart: (NodeID) async throws -> Void) async throws -> Bool {
    var failed: Set<NodeID> = []
    var failure: WarrenError?
    while failed.count < Self.mostAttempts, let offer = await firstOffer(except: failed) {
      try await onStart(offer.node)
      do {
        if isSpare || isPulled {
          try await destination.loadSpare(offer.archive, isPulled: isPulled)
        } else {
          _ = try await destination.loadImages(offer.archive)
        }
        return true
      } catch let error as WarrenError {
        failed.insert(offer.node)
        failure = WarrenError(error.code, "from \(offer.node): \(error.message)")
      }
    }
    if let failure { throw failure }
    return false
  }

  /// The image's archive from the first source that offers it; nil if none does.
  func archive() async -> AsyncThrowingStream<[UInt8], any Error>? { await firstOffer(except: [])?.archive }

  private func firstOffer(except failed: Set<NodeID>) async -> Offer? {
    await withTaskGroup(of: Offer?.self) { group in
      for (node, source) in sources where !failed.contains(node) {
        group.addTask {
          try? await withDeadline(.seconds(record == nil ? 3 : 20)) {
            let export = try await isPulled ? source.exportPulledImage(name) : source.exportImage(name)
            let archive = try await ImageRelay.archive(from: export, of: name, matching: record)
            return Offer(node: node, archive: archive)
          }
        }
      }
      defer { group.cancelAll() }
      return await group.first { $0 != nil } ?? nil
    }
  }
}
