import ClusterModel
import Testing

@testable import Ingress

@Suite struct TraefikLabelsTests {
  /// Adapts router labels. The keys of both the input and the result omit `traefik.http.routers.`.
  private func adapt(_ routers: [String: String]) throws -> [String: String] {
    let prefix = "traefik.http.routers."
    var all = ["traefik.enable": "True"]
    for (key, value) in routers { all[prefix + key] = value }
    let labels = try #require(TraefikLabels(all, entryPoints: ["web", "websecure", "own"]))
    let adapted = labels.adapted(for: "s", port: 80).filter { $0.key.hasPrefix(prefix) }
    return Dictionary(uniqueKeysWithValues: adapted.map { (String($0.key.dropFirst(prefix.count)), $0.value) })
  }

  @Test func traefikLabelsAreIgnoredWithoutTraefikEnable() {
    #expect(TraefikLabels(["traefik.http.routers.a.rule": "Host(`a.test`)"], entryPoints: ["websecure"]) == nil)
  }

  @Test func certificateResolversAndRedirectOnlyRoutersAreDroppedFromLabels() throws {
    let adapted = try adapt([
      "a.rule": "Host(`a.test`)", "a.entrypoints": "http", "B.rule": "Host(`a.test`)", "B.entryPoints": "https, own",
      "B.tls.certResolver": "le", "B.tls.domains[0].main": "a.test", "B.middlewares": "auth@docker",
    ])
    let expected = [
      "B.rule": "Host(`a.test`)", "B.entrypoints": "own,websecure", "B.tls": "true", "B.middlewares": "auth@swarm",
    ]
    #expect(adapted == expected)
  }

  @Test func anHTTPOnlyRouterMovesToHTTPSAndARouterOnACustomEntrypointIsDropped() throws {
    #expect(try adapt(["a.rule": "Host(`a.test`)", "a.entrypoints": "web"])["a.entrypoints"] == "websecure")
    #expect(try adapt(["a.rule": "Host(`a.test`)", "a.entrypoints": "vpn"]).isEmpty)
  }

  @Test func parsingATraefikRuleSkipsInvalidAndNegatedHostNames() {
    let rule = TraefikRule("Host(`A.test`,`b.test`) && !Host(`c.test`) || HostRegexp(`d.test`) || Host(`--x`)")
    #expect(rule.hosts == ["a.test", "b.test"])
    #expect(rule.text.hasPrefix("(Host(`A.test`) || Host(`b.test`)) && !Host(`c.test`)"))
    #expect(TraefikRule("Host(`a.test").hosts.isEmpty)
  }
}
