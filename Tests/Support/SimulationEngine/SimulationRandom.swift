/// The only source of randomness in a simulation: SplitMix64, https://prng.di.unimi.it/splitmix64.c
///
/// Every decision is drawn from it in a fixed order, so that a seed repeats a run exactly.
package struct SimulationRandom: RandomNumberGenerator, Sendable {
  private var state: UInt64

  package init(seed: UInt64) { state = seed }

  package mutating func next() -> UInt64 {
    state &+= 0x9e37_79b9_7f4a_7c15
    return mix64(state)
  }

  /// Returns true with a probability of `percent` in 100.
  package mutating func chance(_ percent: Int) -> Bool { int(in: 0..<100) < percent }

  /// Returns a random number in the range. The modulo bias is far too small to affect a simulation.
  package mutating func int(in range: Range<Int>) -> Int {
    range.lowerBound + Int(next() % UInt64(range.count))
  }

  /// Returns a random number in the closed range.
  package mutating func int(in range: ClosedRange<Int>) -> Int { int(in: range.lowerBound..<range.upperBound + 1) }

  /// Returns a random element of `values`; nil if it is empty.
  package mutating func pick<Value>(_ values: [Value]) -> Value? {
    values.isEmpty ? nil : values[int(in: 0..<values.count)]
  }

  /// Returns an independent generator for one part of the simulation.
  package mutating func fork() -> SimulationRandom { SimulationRandom(seed: next()) }
}

/// SplitMix64's finaliser: a cheap, good mixing of 64 bits, also used for digests and checksums.
package func mix64(_ value: UInt64) -> UInt64 {
  var z = value
  z = (z ^ (z >> 30)) &* 0xbf58_476d_1ce4_e5b9
  z = (z ^ (z >> 27)) &* 0x94d0_49bb_1331_11eb
  return z ^ (z >> 31)
}

/// Folds the next value of a sequence into its digest.
package func mix64(_ digest: UInt64, _ value: UInt64) -> UInt64 {
  mix64((digest ^ value) &+ 0x9e37_79b9_7f4a_7c15 &+ (digest << 6))
}
