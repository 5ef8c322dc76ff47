/// A model of the first packet of a forwarded connection, used to predict whether another program's rules drop it.
///
/// Only conditions on interfaces and connection state are evaluated. All other conditions are assumed to match, so the
/// packet counts as dropped only if no rule in the chain could accept it.
struct ForwardedPacket {
  var input: String
  var output: String
  /// Whether the packet is addressed to a published port or a virtual IP.
  var isTranslated: Bool

  func isDropped(by chain: Ruleset.Chain) -> Bool {
    (chain.hasDropPolicy || chain.endsInDrop) && !mayBeAccepted(by: chain.reachedRules, in: chain, depth: 0)
  }

  private func mayBeAccepted(by rules: [[Ruleset.Object]], in chain: Ruleset.Chain, depth: Int) -> Bool {
    // The kernel allows 16 levels of jumps.
    depth < 16
      && rules.filter(mayMatch).contains { rule in
        Self.hasAccept(rule)
          || Ruleset.targets(in: rule).contains {
            mayBeAccepted(by: chain.called[$0] ?? [], in: chain, depth: depth + 1)
          }
      }
  }

  private func mayMatch(_ rule: [Ruleset.Object]) -> Bool {
    rule.allSatisfy { statement in
      if let map = statement["vmap"] as? Ruleset.Object, Ruleset.mentions(map["key"] as Any, "state") {
        return Ruleset.mentions(map["data"] as Any, "new")
      }
      guard let match = statement["match"] as? Ruleset.Object, let holds = holds(match) else { return true }
      return holds != (match["op"] as? String == "!=")
    }
  }

  /// Whether this packet meets a rule's condition; nil if the condition is of an unsupported kind or uses a named set.
  private func holds(_ match: Ruleset.Object) -> Bool? {
    let values = Ruleset.texts(in: match["right"] as Any)
    if values.contains(where: { $0.hasPrefix("@") }) { return nil }
    let left = match["left"] as? Ruleset.Object
    switch ((left?["meta"] ?? left?["ct"]) as? Ruleset.Object)?["key"] as? String {
    case "iif", "iifname": return values.contains { Ruleset.pattern($0, matches: input) }
    case "oif", "oifname": return values.contains { Ruleset.pattern($0, matches: output) }
    case "state": return values.contains("new")
    case "status": return values.contains("dnat") ? isTranslated : nil
    default: return nil
    }
  }

  /// Whether a rule has an accept verdict, directly or inside a verdict map.
  private static func hasAccept(_ value: Any) -> Bool {
    if let list = value as? [Any] { return list.contains(where: hasAccept) }
    guard let object = value as? Ruleset.Object else { return false }
    return object.keys.contains("accept") || object.values.contains(where: hasAccept)
  }
}
