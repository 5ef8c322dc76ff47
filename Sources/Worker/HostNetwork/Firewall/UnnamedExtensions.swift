import Foundation

/// Adds the details that old nftables versions omit. nftables 1.0.2 lists each iptables extension as `"xt": null`, and
/// iptables 1.8.7 uses extensions even for ports. The details come from `iptables -S`, converted to the newer format.
enum UnnamedExtensions {
  private typealias Object = Ruleset.Object
  private static let verdicts: Set = ["accept", "drop", "return", "jump", "goto"]

  static func occur(in json: String) -> Bool { json.contains(#""xt": null"#) }

  /// Fills in the unnamed extensions from iptables' table `filter`. nft and iptables list a chain's rules in the same
  /// order, so rules are matched by position.
  static func describing(_ json: String, from filter: IPTables) -> String {
    let root = (try? JSONSerialization.jsonObject(with: Data(json.utf8))) as? Object
    var objects = root?["nftables"] as? [Object] ?? []
    let positions = Dictionary(grouping: objects.indices) { filterChain(of: objects[$0]) }
    for case (let chain?, let indices) in positions {
      let lines = filter.rules(of: chain)
      // The rule counts differ if the chain changed between the two listings, or if `iptables` uses the legacy backend.
      guard lines.count == indices.count else { continue }
      for (index, line) in zip(indices, lines) {
        var rule = objects[index]["rule"] as? Object ?? [:]
        rule["expr"] = describing(rule["expr"] as? [Object] ?? [], from: line)
        objects[index]["rule"] = rule
      }
    }
    let described = try? JSONSerialization.data(withJSONObject: ["nftables": objects])
    return described.map { String(decoding: $0, as: UTF8.self) } ?? json
  }

  /// The name of the object's chain; nil unless the object is a rule of iptables' table `filter`.
  private static func filterChain(of object: Object) -> String? {
    guard let rule = object["rule"] as? Object else { return nil }
    return rule["family"] as? String == "ip" && rule["table"] as? String == "filter" ? rule["chain"] as? String : nil
  }

  private static func describing(_ statements: [Object], from line: Substring) -> [Object] {
    let known = statements.filter { !($0["xt"] is NSNull) }
    if known.count == statements.count { return statements }
    // Blank out quoted text, because a comment may contain something that looks like an option.
    let words = line.replacing(/"(?:[^"\\]|\\.)*"/, with: "_").split(separator: " ").map(String.init)
    func values(of options: String...) -> [String] {
      zip(words, words.dropFirst()).filter { options.contains($0.0) }.map(\.1)
    }
    let hasVerdict = known.contains { !verdicts.isDisjoint(with: $0.keys) }
    var names = values(of: "-m") + (hasVerdict ? [] : values(of: "-j"))
    var matches: [Object] = []
    let isNegated = values(of: "!").contains { $0.hasPrefix("--dport") }
    if !isNegated, let transport = values(of: "-p").first, let ports = values(of: "--dport", "--dports").first {
      names.removeAll { $0 == transport || $0 == "multiport" }
      matches = [match(ports, of: transport)]
    }
    return matches + names.map { ["xt": ["name": $0]] } + known
  }

  /// - Parameter ports: a list of ports and ranges, such as `80,8000:8100`.
  private static func match(_ ports: String, of transport: String) -> Object {
    let ranges: [Object] = ports.split(separator: ",").map { range in
      let ends = range.split(separator: ":").compactMap { Int($0) }
      return ["range": [ends.first ?? 0, ends.last ?? 0]]
    }
    let left: Object = ["payload": ["protocol": transport, "field": "dport"]]
    return ["match": ["op": "==", "left": left, "right": ["set": ranges]] as Object]
  }
}
