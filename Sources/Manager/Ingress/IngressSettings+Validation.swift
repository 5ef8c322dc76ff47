import ClusterModel
import FoundationEssentials
import X509

extension IngressSettings {
  private static let mostCABytes = 64 << 10

  func validate() throws(WarrenError) {
    if email.isEmpty {
      throw .invalid("the email address is missing", "the ACME account needs one", "give it with --email ADDRESS")
    }
    // lego names a directory after it.
    guard email.utf8.count <= 200, let match = email.wholeMatch(of: /[A-Za-z0-9_][A-Za-z0-9._%+'=-]*@([^*]+)/),
      (try? HostName.normalized(String(match.1))) != nil
    else { throw .invalid("email \(email.quoted) is not valid", "it is not NAME@DOMAIN", "give one plain address") }
    let url = URL(string: acmeServer, encodingInvalidCharacters: false)
    guard acmeServer.utf8.count <= 2048, url?.scheme == "https", url?.host()?.isEmpty == false, url?.user() == nil
    else {
      throw .invalid(
        "the ACME server is not valid", "it must be an https URL without a login",
        "give its directory, such as \(Self.defaultACMEServer)")
    }
    if acmeCA.isEmpty { return }
    let blocks = acmeCA.prefix(Self.mostCABytes).matches(of: /-----BEGIN [A-Z ]+-----[^-]*(?:-----END [A-Z ]+-----)?/)
    guard acmeCA.utf8.count <= Self.mostCABytes, !blocks.isEmpty,
      blocks.allSatisfy({ (try? Certificate(pemEncoded: String($0.output))) != nil })
    else {
      throw .invalid(
        "the ACME server's CA is not valid", "it must be at most 64 KiB of PEM certificates, without a key",
        "give --acme-ca the server's root certificate")
    }
  }
}
