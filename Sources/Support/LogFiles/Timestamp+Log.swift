import ClusterModel

extension Timestamp {
  /// Parses a record's time, which always has the form `2026-01-31T23:59:59.123456789Z`.
  init?(logText text: ArraySlice<UInt8>) {
    func has(_ separator: Unicode.Scalar, at offset: Int) -> Bool {
      text[text.startIndex + offset] == UInt8(ascii: separator)
    }
    guard text.count == 30, has("-", at: 4), has("-", at: 7), has("T", at: 10), has(":", at: 13), has(":", at: 16),
      has(".", at: 19), has("Z", at: 29)
    else { return nil }
    func number(_ offsets: Range<Int>) -> Int64? {
      var value: Int64 = 0
      for offset in offsets {
        let byte = text[text.startIndex + offset]
        guard (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) else { return nil }
        value = value * 10 + Int64(byte - UInt8(ascii: "0"))
      }
      return value
    }
    guard let year = number(0..<4), let month = number(5..<7), let day = number(8..<10), let hour = number(11..<13),
      let minute = number(14..<16), let second = number(17..<19), let nanoseconds = number(20..<29),
      (1...12).contains(month), (1...31).contains(day), hour < 24, minute < 60, second < 61
    else { return nil }
    self.init(
      seconds: Self.days(year, month, day) * 86_400 + hour * 3600 + minute * 60 + second,
      nanoseconds: Int32(nanoseconds))
  }

  /// https://howardhinnant.github.io/date_algorithms.html#days_from_civil
  private static func days(_ year: Int64, _ month: Int64, _ day: Int64) -> Int64 {
    let shiftedYear = month <= 2 ? year - 1 : year
    let era = shiftedYear.floorDiv(400)
    let yearOfEra = shiftedYear - era * 400
    let dayOfYear = (153 * (month > 2 ? month - 3 : month + 9) + 2) / 5 + day - 1
    return era * 146_097 + yearOfEra * 365 + yearOfEra / 4 - yearOfEra / 100 + dayOfYear - 719_468
  }
}

extension Int64 {
  fileprivate func floorDiv(_ divisor: Int64) -> Int64 { self >= 0 ? self / divisor : (self - divisor + 1) / divisor }
}
