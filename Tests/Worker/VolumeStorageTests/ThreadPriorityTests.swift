import Glibc
import SystemPackage
import Testing

@testable import VolumeStorage

@Suite struct ThreadPriorityTests {
  @Test(arguments: [(ThreadPriority.normal, Int32(0)), (.background, 5), (.idle, 40)])
  func `Running work at a lower priority leaves the caller unaffected`(priority: ThreadPriority, step: Int32) throws {
    let before = nice(0)
    #expect(try priority.run { nice(0) } == min(before + step, 19))
    #expect(nice(0) == before)
  }

  @Test func `An error on a background thread reaches the caller`() async {
    await #expect(throws: Errno.noSpace) { try await onOwnThread(priority: .background) { throw Errno.noSpace } }
  }
}
