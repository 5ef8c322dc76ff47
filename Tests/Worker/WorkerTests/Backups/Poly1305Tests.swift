import Testing

@testable import Restic

@Suite struct Poly1305Tests {
  /// Test vectors 5, 6 and 8 of RFC 8439, appendix A.3, whose sums are next to the prime or overflow 128 bits.
  @Test func poly1305MatchesTheRFCTestVectorsForOverflowAndModularReduction() {
    func block(_ first: UInt8, then rest: UInt8) -> [UInt8] { [first] + [UInt8](repeating: rest, count: 15) }
    let zeros = block(0, then: 0)
    let ones = block(0xff, then: 0xff)
    #expect(Poly1305.tag(of: ones[...], r: block(2, then: 0), s: zeros) == block(3, then: 0))
    #expect(Poly1305.tag(of: block(2, then: 0)[...], r: block(2, then: 0), s: ones) == block(3, then: 0))
    let message = ones + block(0xfb, then: 0xfe) + block(1, then: 1)
    #expect(Poly1305.tag(of: message[...], r: block(1, then: 0), s: zeros) == zeros)
  }

  @Test func poly1305MatchesTheRFCExampleWithAShortLastBlock() {
    func bytes(_ number: UInt128) -> [UInt8] { withUnsafeBytes(of: number.bigEndian) { Array($0) } }
    let tag = Poly1305.tag(
      of: Array("Cryptographic Forum Research Group".utf8)[...], r: bytes(0x85d6_be78_5755_6d33_7f44_52fe_42d5_06a8),
      s: bytes(0x0103_808a_fb0d_b2fd_4abf_f6af_4149_f51b))
    #expect(tag == bytes(0xa806_1dc1_3051_36c6_c22b_8baf_0c01_27a9))
  }
}
