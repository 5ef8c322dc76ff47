import ChildProcess

/// The parsed output of `iptables -S`. Also builds the commands that add Warren's rules to chains that drop by default.
struct IPTables {
  /// How a chain treats the packets that no rule has matched.
  enum Ending: Equatable {
    case accepts
    case dropPolicy
    /// The rule at this index drops or rejects every packet.
    case finalRule(Int)
  }

  private let lines: [Substring]

  init(listing: String) { lines = listing.split(separator: "\n") }

  /// The iptables programs to run, one for each backend in use (nft and legacy). The kernel applies the rules of both
  /// backends, but each program shows only its own.
  static var programs: [String] {
    ["iptables"] + (KernelFile.text("/proc/net/ip_tables_names").isEmpty ? [] : ["iptables-legacy"])
  }

  /// Lists a table. If the program is missing or fails, it cannot have been used to set a policy, so the result is an
  /// empty table. Throws on a timeout.
  static func current(_ program: String, table: String = "filter") async throws -> IPTables {
    guard SearchPath().find(program) != nil else { return IPTables(listing: "") }
    let listing = try await Tool.run(program, ["-w", "-t", table, "-S"], outputLimit: 1 << 26)
    return IPTables(listing: listing.succeeded ? listing.output : "")
  }

  /// Runs the commands that `plan` makes for the filter table of each backend.
  static func change(_ plan: (IPTables) -> [[String]]) async throws {
    for program in programs {
      for command in plan(try await current(program)) { try await Tool.check(program, ["-w"] + command) }
    }
  }

  /// The rules of a chain and of every chain reachable from it by jumps. Each rule keeps its `-A CHAIN` prefix.
  func reachableRules(from chain: String) -> [Substring] {
    var chains = [chain]
    var found: [Substring] = []
    var seen: Set<String> = []
    while let next = chains.popLast() {
      guard seen.insert(next).inserted else { continue }
      let own = lines.filter { $0.hasPrefix("-A \(next) ") }
      found += own
      chains += own.compactMap { Self.target(of: $0.split(separator: " ")) }
    }
    return found
  }

  func mayDrop(_ rule: [String]) -> Bool {
    guard let target = Self.target(of: rule) else { return false }
    let verdicts = [target] + reachableRules(from: target).compactMap { Self.target(of: $0.split(separator: " ")) }
    return verdicts.contains("DROP") || verdicts.contains("REJECT")
  }

  private static func target(of words: [some StringProtocol]) -> String? {
    words.dropLast().lastIndex { $0 == "-j" || $0 == "-g" }.map { String(words[$0 + 1]) }
  }

  /// The rules of a chain, without the leading `-A CHAIN`.
  func rules(of chain: some StringProtocol) -> [Substring] {
    let prefix = "-A \(chain) "
    return lines.filter { $0.hasPrefix(prefix) }.map { $0.dropFirst(prefix.count) }
  }

  func ending(of chain: String) -> Ending {
    if let index = rules(of: chain).firstIndex(where: dropsAll) { return .finalRule(index) }
    return lines.contains("-P \(chain) DROP") ? .dropPolicy : .accepts
  }

  /// Whether a rule drops every packet. A jump counts only if the target chain's first rule drops everything, as under
  /// ufw's "reject" policy. Other target chains may be an administrator's allow list, which Warren must not bypass.
  private func dropsAll(_ rule: Substring) -> Bool {
    guard let target = Self.unconditionalTarget(of: rule) else { return false }
    let verdict = rules(of: target).first.flatMap(Self.unconditionalTarget) ?? target
    return verdict == "DROP" || verdict == "REJECT"
  }

  private static func unconditionalTarget(of rule: Substring) -> Substring? {
    rule.prefixMatch(of: /(?:-m comment --comment (?:"(?:[^"\\]|\\.)*"|\S+) )?-j (\S+)/)?.1
  }

  /// The commands that put `wanted` after the administrator's rules and before a final drop rule. Empty if the chain
  /// accepts by default, or already has the rules there.
  /// - Parameter wanted: each rule's arguments, which begin with an interface and include a comment.
  func commands(adding wanted: [[String]], to chain: String) -> [[String]] {
    let present = rules(of: chain)
    switch ending(of: chain) {
    case .accepts: return []
    case .dropPolicy:
      return wanted.filter { !present.contains(where: Self.matcher(for: $0)) }.map { ["-A", chain] + $0 }
    case .finalRule(let index):
      let missing = wanted.filter { !present[..<index].contains(where: Self.matcher(for: $0)) }
      return missing.enumerated().map { ["-I", chain, "\(index + $0 + 1)"] + $1 }
    }
  }

  /// The commands that delete every copy of the rules: two concurrent checks may have added a rule twice.
  func commands(removing unwanted: [[String]], from chain: String) -> [[String]] {
    let present = rules(of: chain)
    return unwanted.flatMap { rule in present.filter(Self.matcher(for: rule)).map { _ in ["-D", chain] + rule } }
  }

  /// Returns a predicate that recognizes `rule` in a listing. It compares only the interface and the comment, because
  /// versions of iptables print the other arguments differently.
  private static func matcher(for rule: [String]) -> (Substring) -> Bool {
    let interface = rule.prefix(2).joined(separator: " ")
    let comment = rule.drop { $0 != "--comment" }.dropFirst().first ?? ""
    return { $0.hasPrefix("\(interface) ") && $0.contains("--comment \"\(comment)\"") }
  }
}
