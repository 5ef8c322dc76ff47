import ClusterModel

/// Parses canary weights such as `10` or `10,50`, which are percentages of the slots.
enum CanaryWeights {
  static func parse(_ text: String) throws -> [Int] {
    try text.fields(separator: ",").map {
      guard let weight = Int($0.hasSuffix("%") ? $0.dropLast() : $0), (1...99).contains(weight) else {
        throw ValueError("'\(text)' is not a share of a canary; use for example 10, or 10,50 for two steps")
      }
      return weight
    }
  }
}
