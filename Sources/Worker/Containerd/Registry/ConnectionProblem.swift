import AsyncHTTPClient
import ClusterModel
import Glibc
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL

/// Why a request got no response. Each cause has its own advice.
enum ConnectionProblem: Equatable {
  case unknownName, noNameServer, refused, noRoute, timedOut, silent, broken
  case notHTTP, notTLS, untrusted, otherName, wantsClientCertificate, noCommonTLS
  case proxyWantsLogin, proxyRefuses
  /// The text describes an error that has no advice of its own.
  case other(String)

  init(_ error: any Error) {
    switch error {
    case let error as NIOConnectionError:
      // On a machine without IPv6, the IPv6 addresses have no route. That is not why the IPv4 addresses failed.
      let problems = error.connectionErrors.map { Self($0.error) }
      let lookup = (error.dnsAError ?? error.dnsAAAAError).map(Self.init)
      self = problems.first { $0 != .noRoute } ?? problems.first ?? lookup ?? .unknownName
    case let error as SocketAddressError.UnknownHost:
      self = [EAI_AGAIN, EAI_FAIL, EAI_SYSTEM].contains(Int32(error.errorCode)) ? .noNameServer : .unknownName
    case let error as IOError: self = Self(errno: error.errnoCode)
    case let error as HTTPClientError: self = Self(client: error)
    case let error as NIOSSLExtraError where error == .failedToValidateHostname: self = .otherName
    case is NIOSSLError, is BoringSSLError: self = Self(tls: "\(error)")
    case ChannelError.connectTimeout: self = .timedOut
    case is ChannelError, HTTPParserError.invalidEOFState: self = .broken
    case is HTTPParserError: self = .notHTTP
    default: self = .other("\(error)")
    }
  }

  private init(errno code: Int32) {
    switch code {
    case ECONNREFUSED: self = .refused
    case ENETUNREACH, EHOSTUNREACH, ENETDOWN, EADDRNOTAVAIL, EAFNOSUPPORT: self = .noRoute
    case ETIMEDOUT: self = .timedOut
    case ECONNRESET, ECONNABORTED, EPIPE: self = .broken
    default: self = .other(String(cString: strerror(code)))
    }
  }

  private init(client error: HTTPClientError) {
    switch error {
    case .connectTimeout, .getConnectionFromPoolTimeout: self = .timedOut
    case .readTimeout, .tlsHandshakeTimeout, .httpProxyHandshakeTimeout: self = .silent
    case .remoteConnectionClosed, .uncleanShutdown: self = .broken
    case .proxyAuthenticationRequired: self = .proxyWantsLogin
    case .invalidProxyResponse: self = .proxyRefuses
    default: self = .other(error.shortDescription)
    }
  }

  /// BoringSSL gives its reasons only as text: https://boringssl.googlesource.com/boringssl/+/main/crypto/err/ssl.errordata
  private init(tls description: String) {
    let reasons: KeyValuePairs<String, Self> = [
      "CERTIFICATE_VERIFY_FAILED": .untrusted, "WRONG_VERSION_NUMBER": .notTLS,
      "ALERT_CERTIFICATE_": .wantsClientCertificate, "ALERT_BAD_CERTIFICATE": .wantsClientCertificate,
      "ALERT_UNKNOWN_CA": .wantsClientCertificate, "ALERT_UNRECOGNIZED_NAME": .otherName,
      "ALERT_": .noCommonTLS, "UNSUPPORTED_PROTOCOL": .noCommonTLS, "HANDSHAKE_FAILURE": .noCommonTLS,
    ]
    self = reasons.first { description.contains($0.key) }?.value ?? .broken
  }

  /// - Parameters:
  ///   - host: the server that the request was for.
  ///   - registry: the registry on whose behalf it was asked.
  func failure(host: String, registry: String, proxy: ProxySettings.Proxy?, cause: any Error) -> RegistryFailure {
    let server = RegistryFailure.server(host, of: registry)
    let text = message(server: server, host: host, proxy: proxy.map { "\($0.host):\($0.port)" })
    var failure = RegistryFailure(
      error: WarrenError(.unavailable, text, cause: cause), isTransient: false, isUnanswered: true)
    switch self {
    case .noNameServer, .refused, .noRoute, .timedOut, .silent, .broken, .other:
      failure.isTransient = true
      failure.mayBeOutage = true
    // The HTTP client does not say whether a proxy forbids the connection, or cannot make it.
    case .unknownName, .proxyRefuses: failure.mayBeOutage = true
    case .notHTTP, .notTLS, .untrusted, .otherName, .wantsClientCertificate, .noCommonTLS, .proxyWantsLogin: break
    }
    return failure
  }

  private func message(server: String, host: String, proxy: String?) -> String {
    let unreachable = "cannot reach \(server)" + (proxy.map { " through the proxy \($0)" } ?? "")
    let noTLS = "cannot make a TLS connection to \(server)"
    let settings = "/etc/containerd/certs.d/\(host)/hosts.toml"
    let (target, name) = proxy == nil ? ("it", "its name") : ("the proxy", "the proxy's name")
    return switch self {
    case .unknownName: "\(unreachable): \(name) is not known to DNS. Check the spelling, and any DNS filter."
    case .noNameServer: "\(unreachable): no DNS server answers. Check this machine's network and /etc/resolv.conf."
    case .refused: "\(unreachable): \(target) refuses the connection. Check the port, and that \(target) runs."
    case .noRoute: "\(unreachable): there is no route to \(target). Check this machine's network."
    case .timedOut: "\(unreachable): connecting timed out. Check this machine's network, its DNS and any firewall."
    case .silent: "\(unreachable): the connection is open, but no answer comes. Check the network and the server."
    case .broken: "\(unreachable): the connection broke before an answer came. Check the network and any firewall."
    case .other(let text): "\(unreachable): \(text). Check this machine's network."
    case .notHTTP: "\(server) does not answer in HTTP. Check the port; if it expects HTTPS, say so in \(settings)."
    case .notTLS: "\(noTLS): it does not speak TLS. If it serves plain http, name its http address in \(settings)."
    case .untrusted: "\(noTLS): its certificate is not trusted. If that is expected, add its CA to \(settings)."
    case .otherName:
      "the certificate of \(server) is for another name: use the name in it, or give the server a certificate for \(host)."
    case .wantsClientCertificate: "\(noTLS): it wants a client certificate that it trusts. Add one to \(settings)."
    case .noCommonTLS: "\(noTLS): it rejects the handshake. Check that it has a certificate for this name, and TLS 1.2."
    case .proxyWantsLogin:
      "the proxy \(proxy ?? "") wants a login that it accepts: give it as http://user:password@\(proxy ?? ""), and start warren again."
    case .proxyRefuses:
      "the proxy \(proxy ?? "") does not let this machine reach \(server), or cannot reach it either: "
        + "see the proxy's log, or name \(host) in NO_PROXY."
    }
  }
}
