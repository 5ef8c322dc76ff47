enum DependencyCycle {
  /// A depth-first search that visits each name once. It keeps its own stack, because a chain can be long.
  /// - Returns: a name that depends on itself, or nil if there is none.
  static func member(among names: [String], edges: [String: [String]]) -> String? {
    var visited: Set<String> = []
    var onPath: Set<String> = []
    var stack = names.reversed().map { (name: $0, isLeaving: false) }
    while let (name, isLeaving) = stack.popLast() {
      if isLeaving {
        onPath.remove(name)
      } else if onPath.contains(name) {
        return name
      } else if visited.insert(name).inserted {
        onPath.insert(name)
        stack.append((name, true))
        stack += edges[name, default: []].map { (name: $0, isLeaving: false) }
      }
    }
    return nil
  }
}
