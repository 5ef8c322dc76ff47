/// The Poly1305 authenticator of RFC 8439, section 2.5. swift-crypto offers it only inside ChaCha20-Poly1305.
enum Poly1305 {
  private static let blockBytes = 16
  private static let clamp: UInt128 = 0x0fff_fffc_0fff_fffc_0fff_fffc_0fff_ffff

  /// - Parameters:
  ///   - r: the 16 bytes of the multiplier.
  ///   - s: the 16 bytes that are added at the end.
  static func tag(of message: ArraySlice<UInt8>, r: [UInt8], s: [UInt8]) -> [UInt8] {
    let multiplier = r.withUnsafeBytes(number) & clamp
    let r0 = multiplier.lowHalf
    let r1 = multiplier >> 64
    // The accumulator is low + top * 2^128, and top stays below 8.
    var low: UInt128 = 0
    var top: UInt128 = 0
    func add(_ value: UInt128) {
      low &+= value
      if low < value { top += 1 }
    }
    message.withUnsafeBytes { bytes in
      for start in stride(from: 0, to: bytes.count, by: blockBytes) {
        let block = UnsafeRawBufferPointer(rebasing: bytes[start..<min(start + blockBytes, bytes.count)])
        add(number(block))
        if block.count == blockBytes { top += 1 } else { add(1 << (8 * block.count)) }
        let d0 = low.lowHalf * r0
        let d1 = (low >> 64) * r0 + low.lowHalf * r1 + (d0 >> 64)
        let d2 = top * r0 + (low >> 64) * r1 + (d1 >> 64)
        let d3 = top * r1 + (d2 >> 64)
        low = d0.lowHalf | (d1 << 64)
        top = d2 & 3
        // Reduce modulo the prime 2^130 - 5: the bits from 2^130 upward are multiplied by 5 and added back.
        add(((d2.lowHalf >> 2) | (d3 << 62)) * 5)
      }
    }
    let reachesPrime = top >= 4 || top == 3 && low >= UInt128.max - 4
    let tag = low &+ (reachesPrime ? 5 : 0) &+ s.withUnsafeBytes(number)
    return withUnsafeBytes(of: tag.littleEndian) { Array($0) }
  }

  /// Reads up to 16 bytes as a little-endian number.
  private static func number(_ bytes: UnsafeRawBufferPointer) -> UInt128 {
    var value: UInt128 = 0
    withUnsafeMutableBytes(of: &value) { $0.copyMemory(from: bytes) }
    return UInt128(littleEndian: value)
  }
}

extension UInt128 {
  fileprivate var lowHalf: UInt128 { self & UInt128(UInt64.max) }
}
