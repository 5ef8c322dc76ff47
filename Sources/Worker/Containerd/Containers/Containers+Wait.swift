package import ClusterModel
import Logging
import SwiftProtobuf

extension Containers {
  /// Waits until the container's first process has ended, even if containerd restarts meanwhile.
  ///
  /// Call this before `start`, so that an early exit is not missed. Returns at once if the process has already ended.
  /// Only a call that is pending when containerd dies turns to the shim; a later one waits for containerd.
  /// - Throws: `WarrenError(.notFound)` if the container does not exist, or if its shim died and the exit code is lost.
  package func wait(_ id: String) async throws -> ExitStatus {
    var backoff = ExponentialBackoff(.milliseconds(50)...(.seconds(1)))
    while true {
      do {
        let response = try await client.unary("wait for the container \(id)", timeout: nil, client.tasks.wait) {
          $0.containerID = id
        }
        return await exitStatus(
          of: id, code: Int32(truncatingIfNeeded: response.exitStatus), at: Timestamp(response.exitedAt))
      } catch let error as WarrenError where error.code != .notFound {
        try Task.checkCancellation()
        // The connection to containerd or the shim broke. Keep waiting for as long as the task exists.
        if let shim = Shim(of: id, namespace: client.namespace),
          let exit = try await wait(id, askingUntilContainerdIsBack: shim)
        {
          return exit
        }
        try await Task.sleep(for: backoff.next())
        do {
          guard try await process(id) != nil else {
            throw WarrenError(.notFound, "the container \(id) is gone; its exit code is lost")
          }
        } catch let error as WarrenError where error.code != .notFound {
          continue
        }
      }
    }
  }

  /// Waits through the shim while containerd is down. Returns nil if containerd comes back first, or the shim fails.
  private func wait(_ id: String, askingUntilContainerdIsBack shim: Shim) async throws -> ExitStatus? {
    let ended: (code: Int32, at: Timestamp)? = try await firstToEnd(
      {
        do { return try await shim.wait(id) } catch {
          logger.debug("shim.not-asked", metadata: ["container": "\(id)", "error": "\(error)"])
          return nil
        }
      },
      {
        while (try? await client.version()) == nil { try await Task.sleep(for: .milliseconds(100)) }
        return nil
      })
    guard let ended else { return nil }
    return await exitStatus(of: id, code: ended.code, at: ended.at)
  }

  private func exitStatus(of id: String, code: Int32, at: Timestamp) async -> ExitStatus {
    let kills = await OOMKills.count(cgroup: "/\(client.namespace)/\(id)")
    let reason = Self.reason(code: code, outOfMemory: kills > 0)
    var exit = ExitStatus(code: code, cause: kills > 0 ? .outOfMemory : .exited, reason: reason, at: at)
    exit.memoryKills = kills
    return exit
  }

  /// - Returns: nil when the container still runs after `limit`.
  func wait(_ id: String, atMost limit: Duration) async throws -> ExitStatus? {
    do { return try await withDeadline(limit) { try await wait(id) } } catch is DeadlineExceeded { return nil }
  }

  /// Describes an exit for the user.
  package static func reason(code: Int32, outOfMemory: Bool) -> String {
    let killed: Int32 = 128 + Signal.kill.number
    if outOfMemory { return code == killed ? "out of memory" : "exited with \(code) after running out of memory" }
    switch code {
    case 0: return "exited"
    case 129...192: return "killed by \(Signal(number: code - 128))"
    default: return "exited with \(code)"
    }
  }
}
