import ClusterModel
import Glibc
import Subprocess
import SystemPackage

/// Standard input that a program need not read to the end. With Subprocess's own input types, a program that stops
/// reading kills this process, by SIGPIPE or a fatal error: https://github.com/swiftlang/swift-subprocess/issues/367.
struct ChildInput: InputProtocol {
  /// Thrown when the program has closed its input. `source` may run a second program and throw a `SubprocessError` of
  /// its own, so a separate type is needed to tell the two cases apart.
  private struct Closed: Error {}

  /// Ignores SIGPIPE. SwiftNIO does the same when it opens its first socket, but that may not have happened yet.
  private static let brokenPipesAreErrors: Void = { _ = signal(SIGPIPE, SIG_IGN) }()

  let source: ArchiveSource

  func write(with writer: StandardInputWriter) async throws {
    _ = Self.brokenPipesAreErrors
    do {
      try await source { piece in
        do {
          // After the program has ended, `write` returns a short count instead of throwing.
          if try await writer.write(piece) < piece.count { throw Closed() }
        } catch let error as SubprocessError where error.underlyingError == .brokenPipe {
          throw Closed()
        }
      }
    } catch {
      try await writer.finish()
      guard error is Closed else { throw error }
    }
  }
}
