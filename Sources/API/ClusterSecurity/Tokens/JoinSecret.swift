package import ClusterModel
import Crypto

/// A join token as users see it: 64 lower-case hexadecimal characters. The first half is a hash of the certificate
/// authority's key, and the second half is a 128-bit secret.
package struct JoinSecret: Sendable, Equatable, CustomStringConvertible, CustomReflectable {
  package let pin: AuthorityPin
  private let secret: [UInt8]

  init(pin: AuthorityPin, secret: [UInt8]) {
    self.pin = pin
    self.secret = secret
  }

  package static func random(pin: AuthorityPin, using generator: inout some RandomNumberGenerator) -> JoinSecret {
    JoinSecret(pin: pin, secret: (0..<16).map { _ in UInt8.random(in: 0...255, using: &generator) })
  }

  /// - Throws: `invalidArgument`, with a message that does not quote the text.
  package init(_ text: String) throws(WarrenError) {
    guard text.utf8.count == 64, let pin = AuthorityPin(text.prefix(AuthorityPin.characters)),
      let secret = Hexadecimal.bytes(text.suffix(64 - AuthorityPin.characters))
    else {
      throw WarrenError(
        .invalidArgument,
        "this is not a join token; a token is 64 characters, 0 to 9 and a to f; copy all of it, or get one with 'warren cluster join-token'"
      )
    }
    self.init(pin: pin, secret: secret)
  }

  /// The whole token. `description` omits the secret, so that it cannot get into a log by accident.
  package var text: String { pin.text + Hexadecimal.text(secret) }

  /// The SHA-256 of the secret's 16 bytes. The store keeps only this hash (`JoinToken.id`), never the secret.
  package var hash: Identifier<JoinToken> { Identifier(Hexadecimal.text(SHA256.hash(data: secret))) }

  /// Compares the secret with a stored token in constant time.
  func matches(_ token: JoinToken) -> Bool {
    guard let stored = Hexadecimal.bytes(token.id.rawValue) else { return false }
    return SHA256.hash(data: secret) == stored
  }

  package static func == (left: JoinSecret, right: JoinSecret) -> Bool {
    left.pin == right.pin && SHA256.hash(data: left.secret) == SHA256.hash(data: right.secret)
  }

  package var description: String { "join token of the authority \(pin)" }
  package var customMirror: Mirror { Mirror(self, children: ["pin": pin.text]) }
}
