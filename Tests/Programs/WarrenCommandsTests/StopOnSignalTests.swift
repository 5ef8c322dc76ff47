import ClusterModel
import Foundation
import Glibc
import Logging
import Testing

@testable import NodeDaemon

@Suite struct StopOnSignalTests {
  /// Runs in a separate process, because the test sends itself SIGTERM.
  @Test func sigtermStopsTheDaemonEvenWhileTheLookupOfAManagersAddressHangs() async {
    await #expect(processExitsWith: .success) {
      let directory = NSTemporaryDirectory() + "warren-stop-" + UUID().uuidString
      defer { try? FileManager.default.removeItem(atPath: directory) }
      try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
      // Create the mark that a stop with --drain leaves.
      try Data().write(to: URL(filePath: "\(directory)/\(StopOnSignal.markName)"))
      let configuration = try DaemonConfiguration(
        nodeID: "n1", dataDirectory: directory, settings: DaemonSettings(), hostname: "h")
      let (looks, look) = AsyncStream.makeStream(of: Void.self)
      let stop = await StopOnSignal(configuration, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }) {
        _ in
        look.yield()
        // This wait cannot be cancelled, like getaddrinfo(3).
        await withUnsafeContinuation { (_: UnsafeContinuation<Void, Never>) in }
      }
      let life = Task { try await stop.run() }
      for await _ in looks { break }
      // SIGALRM ends the process if SIGTERM does not.
      alarm(60)
      kill(getpid(), SIGTERM)
      try await life.value
    }
  }
}
