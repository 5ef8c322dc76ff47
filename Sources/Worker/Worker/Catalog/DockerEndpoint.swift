import ClusterModel
import DockerAPI
import Logging

/// One socket of the Docker API. It is created when the first container needs it.
actor DockerEndpoint {
  private let socket: KeptSocket
  private let logger: Logger
  private var opening: Task<Void, any Error>?
  private var serving: Task<Void, Never>?

  init(_ socket: KeptSocket, logger: Logger) {
    self.socket = socket
    self.logger = logger
  }

  var isServing: Bool { serving != nil }

  /// Resumes serving on the socket that the previous daemon process left open, if there is such a socket.
  func adopt(with server: DockerServer) {
    if let descriptor = socket.adopt() { serve(descriptor, with: server) }
  }

  /// Creates and serves the socket if needed, and returns the path to mount into a container.
  func open(with server: DockerServer) async throws -> String {
    if serving == nil {
      let task = opening ?? Task { serve(try await socket.create(), with: server) }
      opening = task
      defer { opening = nil }
      try await task.value
    }
    return socket.path
  }

  /// Stops serving, but leaves the socket for the next daemon to adopt.
  func stop() { serving?.cancel() }

  func close() {
    guard let task = serving.take() else { return }
    task.cancel()
    socket.remove()
  }

  private func serve(_ descriptor: CInt, with server: DockerServer) {
    serving = Task { [logger] in
      do { try await firstToEnd({ try await server.run(on: descriptor) }, { try await self.keep(descriptor) }) } catch {
        if !Task.isCancelled { logger.error("docker-api.failed", metadata: ["error": "\(error)"]) }
      }
    }
  }

  /// Replaces the process that holds the socket if it dies. Otherwise the socket would end with this daemon.
  private func keep(_ descriptor: CInt) async throws {
    while true {
      try await ContinuousClock().tick(every: .seconds(5))
      do { try await socket.keep(descriptor) } catch  where !Task.isCancelled {
        logger.warning("docker-api.socket-not-kept", metadata: ["error": "\(error)"])
      }
    }
  }
}
