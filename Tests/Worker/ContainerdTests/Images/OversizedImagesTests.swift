import Testing

@testable import Containerd

struct OversizedImagesTests {
  @Test func anImageThatDidNotFitIsPulledAgainWhenThereIsMoreSpaceOrAfterHalfAnHour() {
    var images = OversizedImages()
    let start = ContinuousClock.now
    images.note("big", freeBytes: 100 << 20, now: start)
    #expect(!images.mayFit("big", freeBytes: 101 << 20, now: start + .seconds(60)))
    #expect(images.mayFit("other", freeBytes: 101 << 20, now: start + .seconds(60)))
    #expect(images.mayFit("big", freeBytes: 200 << 20, now: start + .seconds(60)))
    #expect(images.mayFit("big", freeBytes: 100 << 20, now: start + .seconds(1800)))
  }

  @Test func theFreeSpaceOfAnExistingPathIsKnown() {
    #expect(OversizedImages.freeBytes(at: "/") != nil)
    #expect(OversizedImages.freeBytes(at: "/no/such/path") == nil)
  }
}
