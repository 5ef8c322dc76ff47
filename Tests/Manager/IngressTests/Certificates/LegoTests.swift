import ClusterModel
import Testing

@testable import Ingress
@testable import Lego
@testable import ManagerTestKit

@Suite struct LegoTests {
  private static func order(usesDNS: Bool) -> LegoOrder {
    var settings = IngressSettings(email: "a@example.com")
    settings.acmeServer = "https://ca.test:14000/dir"
    var order = LegoOrder(names: ["*.example.com"], settings: settings, accountKey: "key")
    order.dns = usesDNS ? DNSChallenge(provider: "httpreq") : nil
    order.variables = ["A_TOKEN": "very secret"]
    return order
  }

  private func error(_ text: String, usesDNS: Bool = false) -> OrderError {
    let output = "2027/01/02 03:04:05 urn:ietf:params:acme:error:badNonce\n2027/01/02 03:04:06 failed:\n\t\(text)"
    return OrderError(output: output, of: Self.order(usesDNS: usesDNS))
  }

  @Test(arguments: [
    ("dns :: NXDOMAIN looking up A for a.example.com", "DNS has no usable address"),
    ("connection :: 192.0.2.1: Fetching http://a.example.com/: Timeout", "port 80 of 192.0.2.1"),
    ("connection :: 2001:db8::1: Fetching http://a.example.com/: Timeout", "port 80 of 2001:db8::1"),
    ("connection :: Get: dial tcp 192.0.2.1:80: connect: refused", "port 80 of 192.0.2.1"),
    ("unauthorized :: 192.0.2.1: Invalid response: 404", "another web server, which answers at 192.0.2.1"),
    ("rateLimited :: too many", "rate limit"), ("caa :: forbidden", "CAA record"),
    ("serverInternal :: could not complete registration", "lego reported an error"),
  ])
  func anACMEServersErrorIsSummarizedByItsCause(problem: String, words: String) {
    let error = error("acme: error: 400 :: urn:ietf:params:acme:error:\(problem)")
    var failure = OrderFailure(since: .epoch)
    failure.cause = error.cause.rawValue
    failure.detail = error.detail
    let certificate = IngressCertificate(id: "c", names: ["a.example.com"], source: .automatic)
    #expect(CertificateProblem(failure, of: certificate).summary.contains(words))
  }

  @Test func credentialsAreRemovedFromLegosErrors() {
    let error = error("token very secret at https://me:pw@dns.test/set?token=very+secret refused", usesDNS: true)
    #expect(error == OrderError(.dnsProvider, "failed: token $A_TOKEN at https://dns.test/set?... refused"))
  }

  @Test(arguments: [false, true]) func eachLegoVersionGetsItsOwnArgumentsAndFileLayout(isVersion5: Bool) {
    let command = LegoCommand(order: Self.order(usesDNS: true), isVersion5: isVersion5)
    #expect((isVersion5 ? command.run.first : command.run.last) == "run")
    #expect(command.accountKey == "accounts/ca.test_14000/a@example.com/\(isVersion5 ? "" : "keys/")a@example.com.key")
    let environment = command.environment(inheriting: ["WARREN_TOKEN": "t", "https_proxy": "p"])
    #expect(environment == ["A_TOKEN": "very secret", "https_proxy": "p"])
  }

  @Test func dnsProviderVariablesAreReadWithoutExpansion() throws {
    let text = "\u{FEFF}# note\r\n\r\nexport A_KEY = 'x #y' # note\r\nA_JSON={\"k\": \"a\\n$b#=\"} # note\n"
    let variables = try ProviderVariables.parse(Array(text.utf8), ofSecret: "s")
    #expect(variables == ["A_KEY": "x #y", "A_JSON": #"{"k": "a\n$b#="}"#])
  }

  @Test(arguments: [
    "", "HIDDEN", "HIDDEN==", "LD_PRELOAD=HIDDEN", "PATH=HIDDEN", "LEGO_SERVER=HIDDEN", "A_KEY_FILE=HIDDEN",
    "A_KEY=\"HIDDEN", "A_KEY=HIDDEN\0",
  ])
  func invalidDNSProviderVariablesAreRefusedWithoutShowingThem(text: String) {
    let error = #expect(throws: WarrenError.self) { try ProviderVariables.parse(Array(text.utf8), ofSecret: "s") }
    #expect(error?.message.contains("HIDDEN") == false)
  }

  @Test func aLastingProblemOfOneNameOutranksAPassingProblemOfAnother() {
    let problem = "acme: error: 400 :: urn:ietf:params:acme:error:"
    #expect(error("[a.example.com] \(problem)badNonce\n[b.example.com] \(problem)caa :: forbidden").cause == .caa)
  }
}
