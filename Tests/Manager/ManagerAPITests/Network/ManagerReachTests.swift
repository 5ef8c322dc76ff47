import ClusterModel
import ClusterTLS
import NIOCore
import NIOPosix
import Testing

@testable import ManagerTestKit

struct ManagerReachTests {
  /// gRPC resolves the names once more for a connection that it is giving up, and then cancels that look-up.
  @Test func aCancelledDNSLookupDoesNotOverwriteTheLastConnectionError() async throws {
    let reach = try ManagerReach(["nowhere.invalid:8080"])
    await #expect(throws: (any Error).self) { try await reach.resolve() }
    let reason = "the host name nowhere.invalid cannot be resolved"
    #expect(reach.report.first?.contains(reason) == true)
    await Task {
      withUnsafeCurrentTask { $0?.cancel() }
      await #expect(throws: (any Error).self) { try await reach.resolve() }
    }.value
    #expect(reach.report.first?.contains(reason) == true, "\(reach.report)")
  }

  /// The silent listener behaves like a machine without power.
  @Test func anUnresponsiveManagerIsTriedLast() async throws {
    let (silent, other) = (try SilentListener(backlog: 0), try SilentListener())
    defer { for listener in [silent, other] { listener.close() } }
    // One connection fills the silent listener's backlog, so the kernel answers no others.
    let parts = silent.address.split(separator: ":")
    let waiting = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
      .connect(host: String(parts[0]), port: try #require(Int(parts[1]))).get()
    // Retry, because the race's two seconds may be too short while hundreds of tests run at once.
    var order: [String] = []
    for _ in 1...20 where order.first != other.address {
      order = try await ManagerReach([silent.address, other.address]).resolve().map(\.dialText)
    }
    #expect(order == [other.address, silent.address])
    try await waiting.close()
  }

  @Test(arguments: ["10.0.0.1:8080", "[fd00::1]:8080"])
  func anIPAddressIsResolvedWithoutALookUp(text: String) async throws {
    let found = try await Task {
      withUnsafeCurrentTask { $0?.cancel() }
      return try await HostPort(manager: text).resolve()
    }.value
    #expect(found.map(\.dialText) == [text])
  }
}
