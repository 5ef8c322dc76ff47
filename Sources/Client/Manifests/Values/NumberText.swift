import ClusterModel

enum NumberText {
  static func count(_ text: String) throws -> Int {
    guard let number = Int32(text), number >= 0 else {
      throw ValueError("'\(text)' is not a whole number from 0 to \(Int32.max)")
    }
    return Int(number)
  }

  /// Parses a limit on processes, where -1 means no limit.
  static func pidsLimit(_ text: String) throws -> Int { text == "-1" ? TaskSpec.mostPids : try count(text) }

  static func ratio(_ text: String) throws -> Double {
    guard let number = Double(text), (0...1).contains(number) else {
      throw ValueError("'\(text)' is not a number from 0 to 1")
    }
    return number
  }
}
