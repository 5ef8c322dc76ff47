/// The dependency graph of `startsAfter`: which services wait for which before their first start. Names are compared
/// ignoring case.
package enum StartOrder {
  package static let mostNames = 64

  /// Finds a chain of dependencies by which `start` waits for `goal`.
  ///
  /// - Parameter startsAfter: returns a service's direct dependencies; empty for a service that does not exist.
  /// - Returns: the names from `start` to `goal`, or nil if there is no such chain.
  package static func path(from start: String, to goal: String, _ startsAfter: (String) -> [String]) -> [String]? {
    var seen: Set<String> = []
    var paths = [[start]]
    while let path = paths.popLast() {
      for next in path.last.map(startsAfter) ?? [] {
        if next.lowercased() == goal.lowercased() { return path + [next] }
        if seen.insert(next.lowercased()).inserted { paths.append(path + [next]) }
      }
    }
    return nil
  }

  /// - Throws: `invalidArgument` if `start` is part of a dependency cycle. The message names the services in it.
  package static func refuseCycle(from start: String, _ startsAfter: (String) -> [String]) throws(WarrenError) {
    guard let cycle = path(from: start, to: start, startsAfter) else { return }
    throw .invalid(
      "service \(start) cannot start", "each would wait for the next: \(cycle.joined(separator: " after "))",
      "let one of them not wait")
  }

  static func validate(_ names: [String], of service: String) throws(WarrenError) {
    try names.validateCount(atMost: mostNames, of: "services to start after", remedy: "name fewer")
    var seen: Set<String> = []
    for name in names {
      let what = "starts-after \(name.quoted) is not valid"
      if let why = name.whyNotServiceName { throw .invalid(what, "it is not a service name: \(why)", "name a service") }
      if name.lowercased() == service.lowercased() {
        throw .invalid(what, "a service cannot wait for itself", "leave it out")
      }
      if !seen.insert(name.lowercased()).inserted { throw .invalid(what, "it is given twice", "give it once") }
    }
  }
}
