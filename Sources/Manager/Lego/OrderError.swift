import ClusterModel

package struct OrderError: Error, Equatable {
  package enum Cause: String, Sendable, CaseIterable {
    case dns
    /// The leader found no address for the name, and placed no order.
    case unresolved
    case port80 = "port-80"
    case wrongServer = "wrong-server"
    case caa
    case nameRejected = "name-rejected"
    case rateLimited = "rate-limited"
    case acmeServer = "acme-server"
    case account
    case unregistered
    case dnsProvider = "dns-provider"
    case unknownProvider = "unknown-provider"
    case dnsRecord = "dns-record"
    case secret
    case legoMissing = "lego-missing"
    case interrupted
    case other
  }

  package let cause: Cause
  /// The error's text, with credentials removed.
  package let detail: String

  package init(_ cause: Cause, _ detail: String = "") {
    self.cause = cause
    self.detail = detail.clipped(toBytes: 600)
  }

  /// Classifies a failure from lego's output.
  init(output: String, of order: LegoOrder) {
    // The error is the last log entry, which may span several lines.
    let lines = output.split(whereSeparator: \.isNewline)
    let time = /\d{4}[\/-]\d\d[\/-]\d\d[ T]\S+\s/
    let start = lines.lastIndex { $0.prefixMatch(of: time) != nil } ?? 0
    var text = String(lines[start...].joined(separator: " ").trimmingPrefix(time))
    let cause = Self.cause(of: text.lowercased(), usesDNS: order.dns != nil)
    // DNS providers' errors quote their requests, so redact the secret variables. A URL may contain them in encoded
    // form, so also remove the login and query of each URL.
    for (name, value) in order.variables.sorted(by: { $0.value.count > $1.value.count }) where value.count > 3 {
      text.replace(value, with: "$\(name)")
    }
    text.replace(/:\/\/[^\/\s]*@/, with: "://")
    text.replace(/\?[^\s"]+/, with: "?...")
    if let preamble = text.firstRange(of: "had a problem:") { text.removeSubrange(..<preamble.upperBound) }
    self.init(cause, text.split(whereSeparator: \.isWhitespace).joined(separator: " "))
  }

  /// Maps lego's error to a cause. The ACME problem types are listed in RFC 8555, section 6.7.
  private static func cause(of text: String, usesDNS: Bool) -> Cause {
    let problems = text.matches(of: /urn:ietf:params:acme:error:([a-z]+)/).map(\.1)
    // An order has a problem for each name. One that lasts says more than one that a retry would pass.
    switch problems.first(where: { !["serverinternal", "badnonce"].contains($0) }) ?? problems.first {
    case "ratelimited": return .rateLimited
    case "accountdoesnotexist": return .unregistered
    case _ where text.contains("get directory at"): return .acmeServer
    case "serverinternal", "badnonce": return .other
    case "invalidcontact", "invalidemail", "unsupportedcontact", "externalaccountrequired": return .account
    case .some where text.contains("complete registration"): return .account
    case "caa": return .caa
    case "rejectedidentifier", "unsupportedidentifier": return .nameRejected
    case "dns": return usesDNS ? .dnsRecord : .dns
    case "connection":
      // Some servers report a failed lookup as a failed connection.
      return ["could not resolve", "while resolving", "no such host"].contains { text.contains($0) } ? .dns : .port80
    case "unauthorized", "incorrectresponse", "tls": return usesDNS ? .dnsRecord : .wrongServer
    case nil where text.contains("unrecognized dns provider"): return .unknownProvider
    case nil where usesDNS: return text.contains("time limit exceeded") ? .dnsRecord : .dnsProvider
    default: return .other
    }
  }
}
