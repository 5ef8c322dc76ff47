extension [String] {
  /// Appends `NAME=value` entries. An entry whose name is already present replaces the earlier one in place.
  func merged(with later: [String]) -> [String] {
    var result: [String] = []
    var position: [Substring: Int] = [:]
    for variable in self + later {
      let name = variable.prefix { $0 != "=" }
      if let index = position[name] {
        result[index] = variable
      } else {
        position[name] = result.count
        result.append(variable)
      }
    }
    return result
  }
}
