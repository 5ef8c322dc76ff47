import HTTPTypes
import HummingbirdCore
import NIOCore

/// Collects a response's body.
final class BodyCollector: ResponseBodyWriter {
  struct Enough: Error {}

  private(set) var text = ""
  private let isEnough: (String) async throws -> Bool

  /// - Parameter isEnough: gets the text so far. If it returns true, the write fails as if the browser had left.
  init(until isEnough: @escaping (String) async throws -> Bool = { _ in false }) { self.isEnough = isEnough }

  func write(_ buffer: ByteBuffer) async throws {
    text += String(buffer: buffer)
    if try await isEnough(text) { throw Enough() }
  }

  func finish(_ trailingHeaders: HTTPFields?) {}
}
