import ClusterModel
import FoundationEssentials
import GRPCCore
import NIOConcurrencyHelpers
import NIOCore
import OCI

/// Writes one blob into containerd over the interactive `Write` stream. When the stream ends, containerd keeps the
/// partial blob under `ref`, and the next stream resumes from there.
struct Ingest: Sendable {
  typealias Request = Containerd_Services_Content_V1_WriteContentRequest
  typealias Response = Containerd_Services_Content_V1_WriteContentResponse

  let client: ContainerdClient
  let ref: String
  /// The blob's size; 0 if it is not known yet.
  var total: Int64 = 0
  var expected: Digest?
  /// If set, deleting this lease also deletes an unfinished blob. If nil, containerd keeps such a blob for a day.
  var lease: String?

  /// Returns the `ref` for downloading a blob. It names the repository, so that no other one can finish the download.
  static func reference(for descriptor: Descriptor, from image: ImageReference) -> String {
    "\(reference(for: descriptor)) \(image.name)"
  }

  /// Returns the `ref` for writing a blob, as containerd's own clients name it.
  static func reference(for descriptor: Descriptor) -> String {
    let kind =
      if MediaType.isIndex(descriptor.mediaType) { "index" } else if MediaType.isManifest(descriptor.mediaType) {
        "manifest"
      } else if MediaType.isConfig(descriptor.mediaType) { "config" } else { "layer" }
    return "\(kind)-\(descriptor.digest)"
  }

  /// The digest in containerd's error `content sha256:…: already exists`; nil for any other error.
  static func existingBlob(in error: WarrenError) -> Digest? {
    guard error.code == .alreadyExists, let start = error.message.ranges(of: "sha256:").last else { return nil }
    return try? Digest(hex: String(error.message[start.upperBound...].prefix(64)))
  }

  /// Opens the blob for writing and runs `body`. Errors from `body` are rethrown unchanged.
  /// - Throws: `WarrenError`: `.alreadyExists` if containerd has the blob, `.unavailable` if another writer keeps `ref`
  ///   locked for a minute.
  @discardableResult
  func run<R: Sendable>(_ body: @escaping @Sendable (IngestSession) async throws -> R) async throws -> R {
    var waited = Duration.zero
    while true {
      do { return try await attempt(body) } catch let error as WarrenError
        where error.code == .unavailable && error.message.contains("locked")
      {
        // Another writer holds the lock, perhaps one whose broken connection containerd has not noticed yet.
        guard waited < .seconds(60) else { throw error }
        let pause = Duration.milliseconds(200)
        try await Task.sleep(for: pause)
        waited += pause
      }
    }
  }

  private func attempt<R: Sendable>(_ body: @escaping @Sendable (IngestSession) async throws -> R) async throws -> R {
    let (replies, feed) = AsyncThrowingStream<Response, any Error>.makeStream()
    let outcome = NIOLockedValueBox<Result<R, any Error>?>(nil)
    return try await client.call("write content \(expected?.description ?? ref)", timeout: nil, lease: lease) {
      metadata, options in
      do {
        try await client.content.write(
          metadata: metadata, options: options,
          requestProducer: { writer in
            let session = IngestSession(ingest: self, writer: writer, replies: replies)
            do {
              try await session.open()
              let result: R
              do { result = try await body(session) } catch {
                try? await session.flush()
                throw error
              }
              try await session.flush()
              outcome.withLockedValue { $0 = .success(result) }
            } catch {
              outcome.withLockedValue { $0 = .failure(error) }
              throw error
            }
          },
          onResponse: { response in
            do {
              for try await reply in response.messages { feed.yield(reply) }
              feed.finish()
            } catch {
              feed.finish(throwing: error)
              throw error
            }
          })
      } catch {
        feed.finish(throwing: error)
        // Prefer the error from `body`. But if `body` was cancelled only because the stream ended, report the stream's
        // error, which explains why.
        if case .failure(let original)? = outcome.withLockedValue({ $0 }),
          !(original is CancellationError) || Task.isCancelled
        {
          throw original
        }
        if case .success(let result)? = outcome.withLockedValue({ $0 }) { return result }
        throw error
      }
      guard let result = outcome.withLockedValue({ $0 }) else {
        throw RPCError(code: .unavailable, message: "the stream ended early")
      }
      return try result.get()
    }
  }
}
