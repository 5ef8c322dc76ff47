import ClusterModel
import Glibc
import Subprocess
import SystemPackage

/// Standard input that a program need not read to the end. Subprocess's own inputs end this process in that case, by
/// SIGPIPE or a fatal error: https://github.com/swiftlang/swift-subprocess/issues/367.
struct ChildInput: InputProtocol {
  /// The program closed its input. Not a `SubprocessError`, which would be blamed on a program that `source` runs.
  private struct Closed: Error {}

  /// Ignores SIGPIPE. SwiftNIO does the same when it opens its first socket, but that may not have happened yet.
  private static let brokenPipesAreErrors: Void = { _ = signal(SIGPIPE, SIG_IGN) }()

  let source: ArchiveSource

  func write(with writer: StandardInputWriter) async throws {
    _ = Self.brokenPipesAreErrors
    do {
      try await source { piece in
        do {
          // After the program has ended, a write is short instead of failing.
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
