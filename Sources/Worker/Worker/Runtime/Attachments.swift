import ClusterModel
import Containerd
import NIOConcurrencyHelpers

/// The processes of one-off commands that a client attaches to, by container id.
struct Attachments: Sendable {
  private static let clientLimit = Duration.seconds(20)

  private let processes = NIOLockedValueBox<[String: AttachedProcess]>([:])

  func add(_ process: AttachedProcess, as id: String) { processes.withLockedValue { $0[id] = process } }

  func remove(_ id: String) { processes.withLockedValue { $0.removeValue(forKey: id) }?.close() }

  func attach(
    to id: String, size: TerminalSize?, input: AsyncStream<ExecInput>
  ) async throws -> AsyncThrowingStream<ExecOutput, any Error> {
    guard let process = process(id) else {
      throw WarrenError(.failedPrecondition, "the container \(id) does not wait for a client; start a new run")
    }
    return try await process.attach(size: size, input: input)
  }

  /// Waits until the client has attached to the container. Returns at once if the container expects no client.
  func waitForClient(of id: String) async throws {
    guard let process = process(id) else { return }
    do { try await withDeadline(Self.clientLimit) { try await process.waitForClient() } } catch is DeadlineExceeded {
      throw WarrenError(.deadlineExceeded, "its client did not attach within \(DurationText.format(Self.clientLimit))")
    }
  }

  func waitForDelivery(of id: String) async { await process(id)?.waitForDelivery() }

  private func process(_ id: String) -> AttachedProcess? { processes.withLockedValue { $0[id] } }
}
