import Foundation

/// The nftables rules of this machine, as `nft -j list ruleset` prints them. Format: libnftables-json(5).
struct Ruleset {
  typealias Object = [String: Any]

  /// A base chain that sees IPv4 packets.
  struct Chain {
    var family: String
    var table: String
    var name: String
    var hasDropPolicy: Bool
    /// The rules that a packet can reach: those before the chain's first unconditional drop.
    var reachedRules: [[Object]]
    var endsInDrop: Bool
    /// The rules of each chain that this chain jumps to, directly or not, keyed by the chain's name.
    var called: [String: [[Object]]]

    var calledRules: [[Object]] { called.sorted { $0.key < $1.key }.flatMap(\.value) }
    var isUFW: Bool { Ruleset.targets(in: reachedRules).contains { $0.hasPrefix("ufw-") } }
  }

  private let objects: [Object]

  /// Lists the ruleset as JSON; nil when nftables does not answer.
  static func json() async -> String? {
    let listing = try? await Tool.run("nft", ["-j", "--terse", "list", "ruleset"], outputLimit: 1 << 26)
    guard let listing, listing.succeeded else { return nil }
    guard UnnamedExtensions.occur(in: listing.output), let filter = try? await IPTables.current("iptables") else {
      return listing.output
    }
    return UnnamedExtensions.describing(listing.output, from: filter)
  }

  /// Runs an nft script as one transaction.
  /// - Parameter namespace: the path of a network namespace; nil for the node's.
  static func load(_ script: String, in namespace: String? = nil) async throws {
    let entry = namespace.map { ["--net=\($0)", "nft"] } ?? []
    try await Tool.check(namespace == nil ? "nft" : "nsenter", entry + ["-f", "-"], input: script)
  }

  /// A script that deletes a table. It adds the table first, so that the deletion succeeds when there is none.
  static func removal(of table: String) -> String { "add table ip \(table)\ndelete table ip \(table)\n" }

  init(_ json: String) {
    objects = ((try? JSONSerialization.jsonObject(with: Data(json.utf8))) as? Object)?["nftables"] as? [Object] ?? []
  }

  func chains(hook: String) -> [Chain] {
    let rules = objects.compactMap { $0["rule"] as? Object }
    return objects.compactMap { $0["chain"] as? Object }.compactMap { chain in
      guard chain["hook"] as? String == hook, let family = chain["family"] as? String, ["ip", "inet"].contains(family),
        let table = chain["table"] as? String, let name = chain["name"] as? String
      else { return nil }
      let inTable = rules.filter { $0["family"] as? String == family && $0["table"] as? String == table }
      func statements(ofChains isWanted: (String) -> Bool) -> [[Object]] {
        inTable.filter { isWanted($0["chain"] as? String ?? "") }.map { $0["expr"] as? [Object] ?? [] }
      }
      let own = statements { $0 == name }
      var called: Set<String> = []
      var next = Set(Self.targets(in: own))
      while !next.isEmpty {
        called.formUnion(next)
        next = Set(Self.targets(in: statements(ofChains: next.contains))).subtracting(called)
      }
      return Chain(
        family: family, table: table, name: name, hasDropPolicy: chain["policy"] as? String == "drop",
        reachedRules: Array(own.prefix { !Self.dropsAll($0) }), endsInDrop: own.contains(where: Self.dropsAll),
        called: Dictionary(uniqueKeysWithValues: called.map { target in (target, statements { $0 == target }) }))
    }
  }

  /// The chains named by `jump` and `goto`, also inside a verdict map.
  static func targets(in value: Any) -> [String] {
    if let list = value as? [Any] { return list.flatMap(targets) }
    guard let object = value as? Object else { return [] }
    return (object["target"] as? String).map { [$0] } ?? object.values.flatMap(targets)
  }

  /// Whether `name` occurs as a string value, at any depth.
  static func mentions(_ value: Any, _ name: String) -> Bool { texts(in: value).contains(name) }

  static func texts(in value: Any) -> [String] {
    switch value {
    case let text as String: [text]
    case let list as [Any]: list.flatMap(texts)
    case let object as Object: object.values.flatMap(texts)
    default: []
    }
  }

  /// Whether an interface name matches a pattern. A trailing wildcard is `*` in nftables, and `+` in iptables.
  static func pattern(_ pattern: String, matches name: String) -> Bool {
    pattern.hasSuffix("*") || pattern.hasSuffix("+") ? name.hasPrefix(pattern.dropLast()) : name == pattern
  }

  static func drops(_ statement: Object) -> Bool {
    statement.keys.contains("drop") || statement.keys.contains("reject") || extensionName(of: statement) == "REJECT"
  }

  private static func dropsAll(_ rule: [Object]) -> Bool {
    let statements = rule.filter { $0["counter"] == nil && $0["log"] == nil && extensionName(of: $0) != "comment" }
    return statements.count == 1 && statements.allSatisfy(drops)
  }

  private static func extensionName(of statement: Object) -> String? {
    (statement["xt"] as? Object)?["name"] as? String
  }
}
