import Foundation

/// The offsets from UTC of one time zone, from its TZif file: https://www.rfc-editor.org/rfc/rfc8536
///
/// Warren parses the file itself, because Foundation's rules are compiled in and go stale, and the C library supports
/// only one zone in each process.
struct ZoneRules {
  private var firstOffset: Int
  /// The changes of offset, in chronological order.
  private var transitions: [(time: Int, offset: Int)]
  /// The rule for all times after the last transition.
  private var recurring: RecurringZoneRule?

  /// The machine's rules for a zone such as `Europe/Berlin`. The file is read each time, so that a tzdata update needs
  /// no restart.
  /// - Returns: nil if the machine has none.
  static func installed(_ name: String, in directory: String = "/usr/share/zoneinfo") -> ZoneRules? {
    let isPlain = name.utf8.allSatisfy { $0 >= 0x30 || "+-/".utf8.contains($0) }
    guard isPlain, let file = FileManager.default.contents(atPath: "\(directory)/\(name)") else { return nil }
    return ZoneRules(Array(file))
  }

  /// - Returns: nil for a file that is damaged, of version 1, or counts leap seconds.
  init?(_ file: [UInt8]) {
    var rest = file[...]
    func take(_ count: Int) -> ArraySlice<UInt8>? {
      guard (0...rest.count).contains(count) else { return nil }
      defer { rest = rest.dropFirst(count) }
      return rest.prefix(count)
    }
    func integers(_ bytes: ArraySlice<UInt8>, of width: Int, every step: Int) -> [Int] {
      stride(from: bytes.startIndex, to: bytes.endIndex, by: step).map { start in
        bytes[start + 1..<start + width].reduce(Int(Int8(bitPattern: bytes[start]))) { $0 << 8 | Int($1) }
      }
    }
    /// Reads a header and its data block (sections 3.1 and 3.2).
    func block(timeWidth: Int) -> (times: [Int], types: [UInt8], offsets: [Int])? {
      guard take(20)?.starts(with: "TZif".utf8) == true, let header = take(24) else { return nil }
      let counts = integers(header, of: 4, every: 4)
      guard counts[2] == 0, let times = take(counts[3] * timeWidth), let types = take(counts[3]),
        let offsets = take(counts[4] * 6), take(counts[5] + counts[1] + counts[0]) != nil
      else { return nil }
      return (integers(times, of: timeWidth, every: timeWidth), Array(types), integers(offsets, of: 4, every: 6))
    }
    guard block(timeWidth: 4) != nil, let (times, types, offsets) = block(timeWidth: 8), let first = offsets.first,
      types.allSatisfy({ Int($0) < offsets.count }), offsets.allSatisfy({ abs($0) <= 26 * 3600 }), rest.count >= 2,
      rest.last == UInt8(ascii: "\n")
    else { return nil }
    firstOffset = first
    transitions = zip(times, types).map { ($0, offsets[Int($1)]) }
    let footer = String(decoding: rest.dropFirst().dropLast(), as: UTF8.self)
    // A footer without a comma has no daylight saving rule, so the last transition holds for ever.
    guard footer.contains(",") else { return }
    guard let rule = RecurringZoneRule(footer) else { return nil }
    recurring = rule
  }

  /// - Parameter time: in seconds since 1970.
  func offset(at time: Int) -> Int {
    if let recurring, time >= transitions.last?.time ?? .min { return recurring.offset(at: time) }
    return transitions.last { $0.time <= time }?.offset ?? firstOffset
  }
}
