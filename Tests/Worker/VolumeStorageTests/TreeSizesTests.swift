import ClusterModel
import Testing

@testable import VolumeStorage

struct TreeSizesTests {
  private let node: Scratch

  init() async throws {
    node = try Scratch()
    try await node.shell(
      """
      mkdir -p a/inner b; head -c 1M /dev/urandom >a/inner/file; ln a/inner/file a/link; truncate -s 1G a/sparse
      ln -s /usr b/elsewhere
      """)
  }

  private func measure(_ names: [String], within limit: Duration) async -> [DiskItem] {
    let trees = names.map { TreeSizes.Tree(DiskItem(.volume, name: $0), at: "\(node.base)/\($0)") }
    return await TreeSizes.measure(trees, within: limit)
  }

  @Test func aDirectorySizeCountsAllocatedBlocksOnceAndFollowsNoSymlinks() async throws {
    let items = await measure(["a", "b", "missing"], within: .seconds(60))
    try #require(items.map(\.files) == [4, 2, 0])
    #expect((1 << 20..<2 << 20).contains(items[0].bytes) && items[1].bytes < 1 << 16)
    #expect(items.map(\.isPartial) == [false, false, false])
  }

  @Test func aTreesSizeIsPartialWhenTheTimeRunsOut() async throws {
    #expect(await measure(["a"], within: .zero).map(\.isPartial) == [true])
  }
}
